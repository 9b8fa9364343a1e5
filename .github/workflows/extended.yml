# The suites of `make test-extended`. They need Debian 12 without Docker, so they run in a privileged container.
name: Extended
on:
  schedule: [{cron: "17 2 * * 0"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  extended:
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    container:
      image: node:20-bookworm
      # The container runtimes need the host's cgroups, and volumes, because overlay file systems cannot be nested.
      options: --privileged --init --cgroupns=host
      volumes: [/cache, /var/lib/containers]
    env: {CI: "true", XDG_CACHE_HOME: /cache}
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0} # The upgrade test builds the releases.
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make test-extended
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: extended-logs
          path: |
            artifacts/tests
            artifacts/e2e
