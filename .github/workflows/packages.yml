# Builds the files of a release into the artifact "release", and tries the clients on each system.
# The workflows ci and release call this one.
name: Packages

on:
  workflow_call:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # Without a tag, the version counts the commits.
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          cache-dependency-path: "**/go.sum"
          check-latest: true
          cache: ${{ github.ref_type != 'tag' }} # A release takes nothing from other runs.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - run: make release
        env:
          VERSION: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
          MAINTAINER: ${{ vars.MAINTAINER }}
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/release
          compression-level: 0
          if-no-files-found: error
          retention-days: 7

  clients:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          sparse-checkout: |
            scripts
            test/packages
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - run: scripts/try-clients.sh release
        shell: bash
