name: Lab
on:
  push:
    branches: [main]
    paths: [datastore/Consensus/**, docs/lab/Web/**, tests/Simulation/**, docs/lab/World/**, .github/workflows/lab.yml]
  workflow_dispatch:
permissions: {contents: read}
concurrency: {group: pages}
jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions: {pages: write, id-token: write, contents: read}
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - run: make lab
      - run: mkdir artifacts/site && cp artifacts/lab/raft-lab.html artifacts/site/index.html
      - uses: actions/upload-pages-artifact@v3
        with: {path: artifacts/site}
      - uses: actions/deploy-pages@v4
        id: deployment
