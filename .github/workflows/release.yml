# Tests, publishes and signs the images, the packages and the charts when a version tag is pushed.
name: Release
on:
  push: {tags: ["v*"]}
permissions: {contents: read}
defaults: {run: {shell: bash}} # sets pipefail
env:
  GH_TOKEN: ${{ github.token }}
  UseKubeOpsPackage: "true"
jobs:
  test:
    uses: ./.github/workflows/ci.yml
  build:
    needs: test
    permissions: {contents: read, packages: write}
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04, plugins: linux/amd64 linux/arm64 darwin/amd64 darwin/arm64}
          - {architecture: arm64, runner: ubuntu-24.04-arm, plugins: ""}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - name: Select the version and the registry, and log in
        run: |
          echo "ReleaseVersion=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"
          echo "RAFT_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >> "$GITHUB_ENV"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - run: make images TAG="${GITHUB_REF_NAME#v}-${{ matrix.architecture }}"
      - name: Build the packages on Ubuntu 22.04, whose glibc is the oldest on which the archive runs
        run: |
          docker run --rm --volume "$PWD:$PWD" --workdir "$PWD" --volume "$DOTNET_ROOT:/opt/dotnet:ro" \
            --volume "$(command -v helm):/usr/local/bin/helm:ro" --env DOTNET_ROOT=/opt/dotnet \
            --env GITHUB_REF_NAME --env GITHUB_REPOSITORY --env GITHUB_SERVER_URL --env PLUGIN_PLATFORMS --env RAFT_REGISTRY \
            --env UseKubeOpsPackage ubuntu:22.04 bash -ec '
              apt-get update -q
              apt-get install -yq --no-install-recommends ca-certificates gcc git libc6-dev libicu70 make
              git config --global --add safe.directory "$PWD"
              PATH=$DOTNET_ROOT:$PATH make package VERSION="$GITHUB_REF_NAME"'
        env: {PLUGIN_PLATFORMS: "${{ matrix.plugins }}"}
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with: {name: "${{ matrix.architecture }}", path: artifacts/packages}
  publish:
    needs: build
    permissions: {contents: write, packages: write, id-token: write}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
      - name: Select the version and the registry, and log in
        run: |
          echo "ReleaseVersion=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"
          echo "RAFT_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >> "$GITHUB_ENV"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
        with: {global-json-file: global.json}
      - name: Install cosign and syft
        run: |
          # shellcheck source=/dev/null
          source operator/deploy/prerequisites.sh
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/tools" --override-channels -c conda-forge \
            "$(package_of cosign)" "$(package_of syft)"
          echo "$RUNNER_TEMP/tools/bin" >> "$GITHUB_PATH"
      - name: Combine the images of both architectures
        run: |
          for name in datastore operator agent; do
            image=$RAFT_REGISTRY/raft-$name:${GITHUB_REF_NAME#v}
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
            for tag in "$image" "$image-amd64" "$image-arm64"; do
              digest=$(docker buildx imagetools inspect "$tag" --format '{{json .Manifest}}' | jq -r .digest)
              echo "${image%:*}@$digest" >> references
            done
          done
      - name: Push the charts
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          for name in operator cluster; do
            helm push "amd64/raft-$name-${GITHUB_REF_NAME#v}.tgz" "oci://$RAFT_REGISTRY/charts" 2>&1 | tee pushed
            echo "$RAFT_REGISTRY/charts/raft-$name@$(sed -n 's/^Digest: //p' pushed)" >> references
          done
      - name: Sign everything, and create the release
        run: |
          cp arm64/raft-*.tar.gz amd64
          xargs operator/deploy/sign.sh "${GITHUB_REF_NAME#v}" amd64 < references
          if [[ $GITHUB_REF_NAME == *-* ]]; then prerelease=true; else prerelease=false; fi
          gh release create "$GITHUB_REF_NAME" --prerelease="$prerelease" --verify-tag --generate-notes amd64/*
