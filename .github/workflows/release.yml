# Publishes the images, the packages and the charts when a version tag is pushed.
name: Release
on:
  push: {tags: ["v*"]}
permissions: {contents: write, packages: write}
env:
  GH_TOKEN: ${{ github.token }}
  UseKubeOpsPackage: "true"
jobs:
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - name: Select the version and the registry, and log in
        run: |
          echo "ReleaseVersion=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"
          echo "RAFT_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >> "$GITHUB_ENV"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - run: make images TAG="${GITHUB_REF_NAME#v}-${{ matrix.architecture }}"
      - name: Build the packages on Ubuntu 22.04, whose glibc is the oldest on which the archive runs
        run: |
          docker run --rm --volume "$PWD:$PWD" --workdir "$PWD" --volume "$DOTNET_ROOT:/opt/dotnet:ro" \
            --volume "$(command -v micromamba):/usr/local/bin/micromamba:ro" --env DOTNET_ROOT=/opt/dotnet \
            --env GITHUB_REF_NAME --env GITHUB_REPOSITORY --env GITHUB_SERVER_URL --env PLUGIN_PLATFORMS --env RAFT_REGISTRY \
            --env UseKubeOpsPackage ubuntu:22.04 bash -ec '
              apt-get update -q
              apt-get install -yq --no-install-recommends ca-certificates gcc git libc6-dev libicu70 make
              git config --global --add safe.directory "$PWD"
              PATH=$DOTNET_ROOT:$PATH make package VERSION="$GITHUB_REF_NAME"'
        env: {PLUGIN_PLATFORMS: linux/amd64 linux/arm64 darwin/amd64 darwin/arm64}
      - uses: actions/upload-artifact@v4
        with: {name: "${{ matrix.architecture }}", path: artifacts/packages}
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - name: Select the version and the registry, and log in
        run: |
          echo "ReleaseVersion=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"
          echo "RAFT_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >> "$GITHUB_ENV"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - uses: actions/download-artifact@v4
      - name: Combine the images of both architectures
        run: |
          for name in datastore operator agent; do
            image=$RAFT_REGISTRY/raft-$name:${GITHUB_REF_NAME#v}
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          done
      - name: Push the charts
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          for chart in amd64/*.tgz; do helm push "$chart" "oci://$RAFT_REGISTRY/charts"; done
      - name: Create the release
        run: |
          grep ' raft-.*linux-arm64' arm64/SHA256SUMS >> amd64/SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes amd64/* arm64/raft-*.tar.gz
