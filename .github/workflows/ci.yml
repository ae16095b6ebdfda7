# Runs the first level of checks on each push to main and on each pull request.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  checks:
    runs-on: ubuntu-24.04
    # .ci/run installs the programs of its tests with apt-get, as root.
    container:
      image: rust:1-bookworm
      # The tests of real binaries turn off the randomisation of addresses, which Docker's default profile forbids.
      options: --security-opt seccomp=unconfined
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run
