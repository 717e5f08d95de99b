# Runs the official suites whole. CI runs only a share of them per commit.
name: suites

on:
  schedule:
    - cron: '47 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  suites:
    runs-on: ubuntu-latest
    # The suite of Redis 7.0.15 comes from Debian 12. The harnesses wait for killed servers, which init must reap.
    container:
      image: node:20-bookworm
      options: --init
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        # One job for all suites would exceed the time limit.
        parts:
          - official-spawned
          - official-cluster-mode
          - official-runtest-cluster
          - official-external
          - official-sentinel
          - official-tls
          - profile-official-external
          - profile-official-spawned
          - profile-official-cluster
          - profile-official-runtest-cluster
          - profile-official-sentinel
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: npm ci
      - run: npm run release:suites -- ${{ matrix.parts }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.parts }}-${{ github.run_attempt }}
          path: build/suites
