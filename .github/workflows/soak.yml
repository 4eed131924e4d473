name: Soak

on:
  schedule:
    - cron: "0 2 * * 6"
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
        run: echo "steps=$(.ci/soak --list-all | jq -cnR '[inputs]')" >>"$GITHUB_OUTPUT"

  soak:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the examples of earlier releases are run
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26.8" # go.mod names the oldest release, not one that plaingo has verified
      - run: sudo apt-get update && sudo apt-get install -y postgresql mariadb-server redis-server sqlite3 sysbench fuse3 xfsprogs btrfs-progs
      # Some steps mount loop devices. Each has a machine to itself, so the budgets are larger than the defaults.
      - run: sudo env "PATH=$PATH" SOAK_TIME=30s SOAK_CASES=1000 SOAK_CONTRACT_SEEDS=100 .ci/soak "$STEP" | tee soak.log
        shell: bash # which sets pipefail
        timeout-minutes: 280 # less than the job's limit, so that the next steps still run
        env:
          STEP: ${{ matrix.step }}
      # Fuzz inputs, rapid's draws, plans and bundles are all files that git does not track.
      - name: Collect the log and the failing inputs
        if: failure()
        run: sudo git -c safe.directory="$PWD" ls-files -z --others | sudo tar -cz --null -T - -f "$RUNNER_TEMP/failures.tar.gz"
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: soak-${{ matrix.step }}
          path: ${{ runner.temp }}/failures.tar.gz
