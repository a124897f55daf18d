name: night
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  shards:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      numbers: ${{ steps.plan.outputs.numbers }}
      apps: ${{ steps.plan.outputs.apps }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some tests are those of the last release
          persist-credentials: false
      - run: sudo etc/deps.sh hosts # listing the host tests imports them
      - id: plan
        shell: bash
        run: |
          test/run --long --shards | tee "$RUNNER_TEMP/shards"
          echo "numbers=[$(cut -d / -f 1 "$RUNNER_TEMP/shards" | paste -sd ,)]" >>"$GITHUB_OUTPUT"
          test/run --apps --shards | tee "$RUNNER_TEMP/shards"
          echo "apps=[$(cut -d / -f 1 "$RUNNER_TEMP/shards" | paste -sd ,)]" >>"$GITHUB_OUTPUT"
  test-long:
    needs: shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.shards.outputs.numbers) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases from the history
          persist-credentials: false
      - uses: ./.github/actions/caches
      - run: sudo --preserve-env=CI,XDG_CACHE_HOME make test-long ARGS='--shard ${{ matrix.shard }}'
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: test-long-${{ matrix.shard }}
          include-hidden-files: true
          path: |
            .test-journal
            build/test-logs
  test-apps:
    needs: shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.shards.outputs.apps) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/caches
      - run: sudo --preserve-env=CI,XDG_CACHE_HOME make test-apps ARGS='--shard ${{ matrix.shard }}'
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: test-apps-${{ matrix.shard }}
          include-hidden-files: true
          path: |
            .test-journal
            build/test-logs
  test-platforms:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases from the history
          persist-credentials: false
      - uses: ./.github/actions/caches
      - run: sudo --preserve-env=CI,XDG_CACHE_HOME make test-platforms ARGS='--shard ${{ matrix.shard }}/4'
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: test-platforms-${{ matrix.shard }}
          include-hidden-files: true
          path: |
            .test-journal
            build/test-logs
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 340
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases from the history
          persist-credentials: false
      - uses: ./.github/actions/caches
      - run: sudo --preserve-env=CI,XDG_CACHE_HOME make soak ARGS='--minutes 300'
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: soak
          include-hidden-files: true
          path: |
            .test-journal
            build/test-logs
  same-bytes:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y ca-certificates git make
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - run: make test-reproducible
