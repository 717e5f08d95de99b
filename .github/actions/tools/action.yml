name: tools
description: Installs what scripts/release/prerequisites.mjs asks for, in a container with Debian 12

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        # The checkout belongs to the runner's user, and the container runs as root.
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        bash .ci/packages
    - uses: mamba-org/setup-micromamba@v2
