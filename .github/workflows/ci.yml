name: CI
on:
  push: {branches: [main]}
  pull_request:
permissions: {contents: read}
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
env: {CI: "true"}
jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - run: make lint
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - run: make test
      - uses: actions/upload-artifact@v4
        if: failure()
        with: {name: test-logs, path: artifacts/tests}
  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - run: dotnet run --project tests/Integration/Server -c Release -- -method '*portable_file_API*'
  programs:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      # The robustness test needs root for its network namespaces. sudo replaces PATH unless env restores it.
      - run: sudo --preserve-env=CI,DOTNET_ROOT env "PATH=$PATH" make test-all NEEDS=programs NATIVE=1
      - uses: actions/upload-artifact@v4
        if: failure()
        with: {name: programs-logs, path: artifacts/tests}
  kubeops:
    # Tests the operator against the published KubeOps packages. The jobs above run the same tests against operator/KubeOps.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env: {UseKubeOpsPackage: "true"} # MSBuild reads environment variables as properties
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - run: make build
      - run: git diff --exit-code # the build must not modify the tracked lock files
      - run: make test PROJECT="Unit/Operator Integration/Operator"
      - uses: actions/upload-artifact@v4
        if: failure()
        with: {name: kubeops-logs, path: artifacts/tests}
  e2e:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: helm/kind-action@v1
        with: {install_only: true, version: v0.30.0} # its default is Kubernetes 1.34
      - run: make e2e QUICK=1
      - uses: actions/upload-artifact@v4
        if: failure()
        with: {name: e2e-logs, path: artifacts/e2e}
