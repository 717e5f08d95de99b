# Checks, builds and publishes a release. "A release" in docs/CONTRIBUTING.md lists the settings that it needs.
#
#   check ─┬─ suites ─┬─ npm ──┬─ site
#          └─ build ──┴─ pypi ─┘
#
# The jobs that can publish run none of the project's code or dependencies.
name: release

on:
  workflow_dispatch:
    inputs:
      publish:
        description: Publish to npm and PyPI, and deploy the site
        type: boolean
        default: false

permissions:
  contents: read

concurrency: release

jobs:
  check:
    runs-on: ubuntu-latest
    container: node:20-bookworm
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the check reads the tags
      - uses: ./.github/actions/tools
      - run: npm run release -- --check ${{ inputs.publish && '--upload npm,pypi' || '' }}
      - name: Check what npm's provenance needs
        if: inputs.publish
        env:
          IS_PRIVATE: ${{ github.event.repository.private }}
        run: |
          url="git+https://github.com/$GITHUB_REPOSITORY.git"
          if [ "$IS_PRIVATE" = true ] || [ "$(node -p 'require("./package.json").repository?.url')" != "$url" ]; then
            echo "::error::The repository must be public, and repository.url in package.json must be $url"
            exit 1
          fi

  # `npm run test:long` takes longer than the six hours that GitHub allows a job, so it has jobs of its own.
  suites:
    needs: check
    uses: ./.github/workflows/suites.yml

  build:
    needs: check
    runs-on: ubuntu-latest
    container:
      image: node:20-bookworm
      options: --init
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: npm run release -- --skip suites
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/release
          if-no-files-found: error
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: fuzzer-output-${{ github.run_attempt }}
          path: build/hunt

  npm:
    needs: [suites, build]
    if: inputs.publish
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - id: registry
        run: echo "url=$(npm config get registry)" >> "$GITHUB_OUTPUT"
      # Trusted publishing needs npm 11.5.1, which Node 20 does not include.
      - uses: actions/setup-node@v5
        with:
          node-version: '24'
          registry-url: ${{ steps.registry.outputs.url }}
      - run: sha256sum --check SHA256SUMS
      - run: npm publish ./*.tgz --access public --provenance
        env:
          # Only for the first release: a trusted publisher is a setting of an existing package.
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}

  pypi:
    needs: [suites, build]
    if: inputs.publish
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: |
          sha256sum --check SHA256SUMS
          rm sextet-site-*.tar.gz
          mkdir dist
          mv ./*.whl ./*.tar.gz dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          attestations: true

  # The site comes last, because its install lines name the published packages.
  site:
    needs: [npm, pypi]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    permissions:
      contents: read
      pages: write
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: tar -xzf sextet-site-*.tar.gz
      - uses: actions/upload-pages-artifact@v4
        with:
          name: site-${{ github.run_attempt }}
          path: site
      - id: deployment
        uses: actions/deploy-pages@v4
        with:
          artifact_name: site-${{ github.run_attempt }}
