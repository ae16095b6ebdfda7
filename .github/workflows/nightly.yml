# Runs all checks each night, also those that take too long for each change.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  checks:
    runs-on: ubuntu-24.04
    # .ci/full installs the programs of its tests with apt-get, as root.
    container:
      image: rust:1-bookworm
      # The tests of real binaries turn off the randomisation of addresses, which Docker's default profile forbids.
      options: --security-opt seccomp=unconfined
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
      - run: cargo install --locked cargo-deny@0.19.0
      - run: .ci/full
