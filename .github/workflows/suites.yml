# Runs `npm run test:long` every night, with a job for each group of parts. It blocks no release.
name: suites

on:
  schedule:
    - cron: '47 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # One job for all parts would exceed the time limit, and so would one for all official suites.
      - id: list
        run: |
          node --input-type=module >> "$GITHUB_OUTPUT" << 'END'
          import { PARTS } from './test/parts.mjs';
          const groups = PARTS.map(({ name }) => (/^(official|profile)-/.test(name) ? name : name.split('-')[0]));
          console.log(`parts=${JSON.stringify([...new Set(groups)])}`);
          END

  suites:
    needs: list
    runs-on: ubuntu-latest
    # The suite of Redis 7.0.15 comes from Debian 12. The harnesses wait for killed servers, which init must reap.
    container:
      image: node:20-bookworm
      options: --init
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        parts: ${{ fromJSON(needs.list.outputs.parts) }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: npm ci
      - run: npm run test:long -- ${{ matrix.parts }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.parts }}-${{ github.run_attempt }}
          path: build/parts
