# Looks for faults with seeds that no run has used. A failure prints the command that repeats it.
name: hunt

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  hunt:
    runs-on: ubuntu-latest
    # The fuzzers compare with Debian 12's redis-server, which is 7.0.15.
    container: node:20-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: npm ci
      - run: npm run hunt -- --minutes 60
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: fuzzer-output
          path: build/hunt
