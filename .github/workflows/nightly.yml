# The steps of ".ci/run --all", each on a machine of its own.
name: Nightly

on:
  schedule:
    - cron: "0 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "steps=$(.ci/run --all --list | jq -cnR '[inputs]')" >>"$GITHUB_OUTPUT"

  run:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the manual of the last release is run
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26.8" # go.mod names the oldest release, not one that plaingo has verified
      - run: .ci/run --install "$STEP"
        env:
          STEP: ${{ matrix.step }}
