name: gate
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases from the history
          persist-credentials: false
      - uses: ./.github/actions/caches
      - run: sudo --preserve-env=CI,XDG_CACHE_HOME make test BASE="$BASE"
        env:
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-logs
          include-hidden-files: true
          path: |
            .test-journal
            build/test-logs
