name: caches
description: Keeps objects, results of lint and the released programs from run to run.
runs:
  using: composite
  steps:
    - uses: actions/cache@v5
      with:
        path: ${{ runner.temp }}/cache
        key: ${{ github.job }}-${{ github.sha }}
        restore-keys: |
          ${{ github.job }}-
          test-
    - run: echo "XDG_CACHE_HOME=$RUNNER_TEMP/cache" >>"$GITHUB_ENV"
      shell: bash
