name: CI
on:
  push: {branches: [main]}
  pull_request:
  workflow_call:
permissions: {contents: read}
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
env: {CI: "true", PINNED_ETCD: "1"}
jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: .github/install-micromamba.sh
      - run: make lint
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: make audit
      - run: make audit UseKubeOpsPackage=true # the packages that releases use
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: make test
      - run: make test-servers
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with: {name: test-logs, path: artifacts/tests}
  counts:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: .github/install-micromamba.sh
      - run: .github/in-debian.sh make counts
  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: dotnet run --project tests/Integration/Server -c Release -- -method '*portable_file_API*'
  programs:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: .github/install-micromamba.sh
      - run: .github/in-debian.sh make test-all NEEDS=programs NATIVE=1
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with: {name: programs-logs, path: artifacts/tests}
  differential:
    # The job above compares the server with etcd 3.5.
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - name: Select etcd 3.7
        run: |
          etcd=$(operator/deploy/etcd-release.sh 3.7.1)
          echo "RAFT_ETCD=$etcd" >> "$GITHUB_ENV"
      - run: NATIVE=1 tests/run.sh Differential
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with: {name: differential-logs, path: artifacts/tests}
  kubeops:
    # Tests the operator against the published KubeOps packages. The jobs above run the same tests against operator/KubeOps.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env: {UseKubeOpsPackage: "true"} # MSBuild reads environment variables as properties
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: .github/install-micromamba.sh
      - run: make build
      - run: git diff --exit-code # the build must not modify the tracked lock files
      - run: make test PROJECT="Unit/Operator Integration/Operator" QUICK=0
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with: {name: kubeops-logs, path: artifacts/tests}
  e2e:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - uses: helm/kind-action@92086f6be054225fa813e0a4b13787fc9088faab # v1.13.0
        with: {install_only: true, version: v0.30.0, kubectl_version: v1.34.3} # this kind defaults to Kubernetes 1.34
      - run: .github/install-micromamba.sh
      - run: make e2e QUICK=1
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with: {name: e2e-logs, path: artifacts/e2e}
