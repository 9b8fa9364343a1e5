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
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: .github/install-micromamba.sh
      - run: make docs SERVE=0
        env:
          SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with: {path: artifacts/site}
      - uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
        id: deployment
