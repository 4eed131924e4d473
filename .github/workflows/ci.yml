name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # recent commits choose the nightly steps that run too
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26.8" # go.mod names the oldest release, not one that plaingo has verified
      - run: .ci/run --install
