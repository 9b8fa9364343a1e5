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
    env: {CI: "true", PINNED_ETCD: "1"}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {fetch-depth: 0} # The upgrade test builds the releases.
      - uses: actions/setup-dotnet@67a3573c9a986a3f9c594539f4ab511d57bb3ce9 # v4.3.1
        with: {global-json-file: global.json}
        # The Docker test copies this folder into an image, so it must not contain the runner's other SDKs.
        env: {DOTNET_INSTALL_DIR: "${{ runner.temp }}/dotnet"}
      - run: .github/install-micromamba.sh
      # A runner guarantees only 14 GB of disk space, and each node stores the images of all releases.
      - run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/swift
      # Without this module, a pod gets no reply through a Service from a pod on the same node.
      - run: sudo modprobe br_netfilter
      - run: .github/in-debian.sh make test-extended
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: failure()
        with:
          name: extended-logs
          path: |
            artifacts/tests
            artifacts/e2e
