# Runs .ci/run. The workflows ci and release call this one.
name: Gate

on:
  workflow_call:

permissions:
  contents: read

jobs:
  # The scripts install Debian 12's packages, and the tests create namespaces, so the gate and
  # the soak run in a privileged Debian container.
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: golang:1.27-bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # Another user owns the checkout, and some tests run git with a home directory of their own.
      - run: git config --system --add safe.directory '*'
      - uses: actions/setup-node@v7 # Debian 12's Node and Python are too old.
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: actions/cache@v6
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
            ~/.cache/staticcheck
          key: gate-${{ hashFiles('**/go.sum') }}
      - run: .ci/run
