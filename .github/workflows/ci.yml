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
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the API is compared with earlier commits
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: .ci/run --install
