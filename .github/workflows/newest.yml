# go.mod keeps its versions, but a user's module may select later ones. This tests the newest.
name: Newest dependencies

on:
  schedule:
    - cron: "41 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # gate.yml gives the reasons for the container and the first steps.
  newest:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: golang:1.27-bookworm
      options: --init --privileged
    env:
      GOTOOLCHAIN: auto # A dependency may need a later Go.
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory '*'
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - run: make newest
