# Checks, builds and publishes a release. docs/internals/RELEASING.md lists the settings that it needs.
#
#   check ─┬─ suites ─┬─ npm ── pypi ── site
#          └─ build ──┘
#
# The jobs that can publish run none of the project's code or dependencies. Each can run again with the same files.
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

  # The second half of `npm run test:release`. The job `build` runs the first.
  suites:
    needs: check
    runs-on: ubuntu-latest
    container:
      image: node:20-bookworm
      options: --init
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: npm ci
      - run: npm run release:suites
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: suites-${{ github.run_attempt }}
          path: build/parts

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
          name: gate-${{ github.run_attempt }}
          path: build/parts

  npm:
    needs: [suites, build]
    if: inputs.publish
    runs-on: ubuntu-latest
    timeout-minutes: 75
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - id: registry
        run: echo "url=$(npm config get registry)" >> "$GITHUB_OUTPUT"
      # Trusted publishing needs npm 11.5.1, which Node 20 does not include.
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: '24'
          registry-url: ${{ steps.registry.outputs.url }}
      - run: sha256sum --check SHA256SUMS
      # The same steps as `publishTarball` in scripts/release/artifacts.mjs. One test covers both.
      - name: Publish unless npm has this tarball
        run: |
          spec=$(tar -xzOf ./*.tgz package/package.json |
            node -p 'const { name, version } = JSON.parse(fs.readFileSync(0)); name + "@" + version')
          ours="sha512-$(openssl dgst -sha512 -binary ./*.tgz | openssl base64 -A)"
          integrity() { npm view "$spec" dist.integrity 2> /dev/null || true; }
          published=$(integrity)
          if [ -z "$published" ]; then
            # npm reports a refused trusted publisher only at this level.
            npm publish ./*.tgz --access public --loglevel verbose
            echo "Waiting for the registry to list $spec. npm scans a new version first."
            while [ -z "$(integrity)" ]; do
              if [ "$SECONDS" -gt 3600 ]; then
                echo "::error::The registry has accepted $spec, but does not list it. Run this job again when it does."
                exit 1
              fi
              sleep 5
            done
          elif [ "$published" = "$ours" ]; then
            echo "The registry already has this tarball of $spec."
          else
            echo "::error::The registry has a different tarball of $spec. Release a new version."
            exit 1
          fi
        env:
          NPM_CONFIG_PROVENANCE: 'true'

  # This job waits for npm, so that nothing is public if npm refuses or blocks the package.
  pypi:
    needs: npm
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - run: |
          sha256sum --check SHA256SUMS
          rm sextet-site-*.tar.gz
          mkdir dist
          mv ./*.whl ./*.tar.gz dist
      # PyPI accepts an identical file again. `skip-existing` would also hide a different file of the same name.
      # Update this action together with scripts/release/requirements.txt: an older twine refuses newer metadata.
      - uses: pypa/gh-action-pypi-publish@dc37677b2e1c63e2034f94d8a5b11f265b73ba33 # v1.14.2
        with:
          attestations: true

  # The site comes last, because its install lines name the published packages.
  site:
    needs: pypi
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
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - run: tar -xzf sextet-site-*.tar.gz
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          name: site-${{ github.run_attempt }}
          path: site
      - id: deployment
        uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
        with:
          artifact_name: site-${{ github.run_attempt }}
