# Publishes the program when a version is tagged: git tag v0.2.0 && git push --tags
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  linux:
    # The program runs on systems with the C library of this one, or a later one.
    runs-on: ubuntu-22.04
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install stable && rustup default stable
      # This job is not root. Without CI, the checks list the programs that they lack, and install none.
      - run: env -u CI .ci/release target/packages
      - run: gh release create "$GITHUB_REF_NAME" --generate-notes target/packages/*
        env:
          GH_TOKEN: ${{ github.token }}
