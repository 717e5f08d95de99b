name: tools
description: Installs what scripts/release/prerequisites.mjs asks for, in a container with Debian 12

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        # The checkout belongs to the runner's user, and the container runs as root.
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update -qq
        apt-get install -y -qq --no-install-recommends \
          redis-server redis-tools tcl tcl-tls openssl procps lsof dpkg-dev python3-pip python3-venv
    - uses: mamba-org/setup-micromamba@v2
