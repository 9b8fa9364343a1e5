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
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
        with: {fetch-depth: 0} # The upgrade test builds the releases.
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
        # The Docker test copies this folder into an image, so it must not contain the runner's other SDKs.
        env: {DOTNET_INSTALL_DIR: "${{ runner.temp }}/dotnet"}
      - run: .github/install-micromamba.sh
      # A runner guarantees only 14 GB of disk space, and each node stores the images of all releases.
      - run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/swift
      # Without this module, a pod gets no reply through a Service from a pod on the same node.
      - run: sudo modprobe br_netfilter
      - run: .github/in-debian.sh make test-extended
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with:
          name: extended-logs
          path: |
            artifacts/tests
            artifacts/e2e
