# Renovate pins the actions to commits.
name: Nightly
on:
  schedule: [{ cron: '17 1 * * *' }]
  workflow_dispatch:
permissions: { contents: read }

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      # The tests install Debian's packages and create network namespaces.
      image: node:24-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        # The manual's upgrade builds the last release from the history.
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: mamba-org/setup-micromamba@v2
        with: { micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm ci && npm run test:nightly
