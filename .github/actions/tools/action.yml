name: tools
description: Installs what scripts/release/prerequisites.mjs asks for, in a container with Debian 12

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        # The checkout belongs to the runner's user, and the container runs as root. Some tests clone the checkout,
        # which Git refuses even if `safe.directory` names the work tree.
        chown -R root "$GITHUB_WORKSPACE"
        bash .ci/packages
    - uses: mamba-org/setup-micromamba@v2
