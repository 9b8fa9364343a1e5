# Publishes the images and charts when a version tag is pushed.
name: Release
on:
  push: {tags: ["v*"]}
permissions: {contents: write, packages: write}
jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      GH_TOKEN: ${{ github.token }}
      UseKubeOpsPackage: "true"
    steps:
      - uses: actions/checkout@v4
      - name: Select the version and the registry
        run: |
          echo "VERSION=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"
          echo "RAFT_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >> "$GITHUB_ENV"
      - name: Log in to the registry
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - run: make images TAG="$VERSION"
      - run: make charts VERSION="$VERSION" CHART_REGISTRY="$RAFT_REGISTRY/charts"
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes artifacts/charts/*.tgz
