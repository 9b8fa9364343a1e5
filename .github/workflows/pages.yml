name: Pages
on:
  push:
    branches: [main]
    paths: [docs/**, CHANGELOG.md, SECURITY.md, datastore/Consensus/**, datastore/Simulation/**, .github/workflows/pages.yml]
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
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - uses: actions/setup-dotnet@67a3573c9a986a3f9c594539f4ab511d57bb3ce9 # v4.3.1
        with: {global-json-file: global.json}
      - run: .github/install-micromamba.sh
      - run: make docs SERVE=0
        env:
          SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-pages-artifact@56afc609e74202658d3ffba0e8f6dda462b719fa # v3.0.1
        with: {path: artifacts/site}
      - uses: actions/deploy-pages@d6db90164ac5ed86f2b6aed7e0febac5b3c0c03e # v4.0.5
        id: deployment
