# A tag such as v1.2.3 drafts a release with the packages and the client images.
# A person publishes it.
name: release
on:
  push:
    tags: ['v[0-9]*']
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases from the history
          persist-credentials: false
      - uses: ./.github/actions/caches
      - run: sudo etc/deps.sh hosts # listing the host tests imports them
      - name: All suites have a complete report
        run: test/run --all --release --report
      - run: sudo --preserve-env=CI,XDG_CACHE_HOME make test BUDGET=0
  package:
    needs: test
    runs-on: ubuntu-24.04
    container: debian:12 # etc/deps.sh takes the libraries for arm64 from Debian
    timeout-minutes: 120
    permissions:
      contents: write
    steps:
      - run: apt-get update && apt-get install -y ca-certificates gh git make
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: make test-reproducible
      - run: make release VERSION="${GITHUB_REF_NAME#v}"
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes build/release/*
        env:
          GH_TOKEN: ${{ github.token }}
  client:
    needs: package
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: gh release download "$GITHUB_REF_NAME" --dir build/release --pattern 'swarm_*_a??64'
      - run: etc/client/install.sh --programs build/release --bin build/bin
      - run: |
          file="swarm-client_${GITHUB_REF_NAME#v}_$ARCH.tar"
          docker save --output "$file" localhost/swarm-client
          gzip -9n "$file"
          gh release upload "$GITHUB_REF_NAME" "$file.gz"
  checksums:
    needs: client
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - run: gh release download "$GITHUB_REF_NAME" --pattern 'swarm-client_*' --pattern SHA256SUMS
      - run: sha256sum swarm-client_* >>SHA256SUMS
      - run: gh release upload --clobber "$GITHUB_REF_NAME" SHA256SUMS
