#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Packages both charts into artifacts/charts: package.sh VERSION
#   RAFT_REGISTRY    the registry of the images, as for `make images`; default: localhost
#   CHART_REGISTRY   the registry to which the charts are pushed as OCI artifacts, for example ghcr.io/example/charts
set -euo pipefail

CDPATH='' cd "$(dirname "$0")/.."
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh

[ $# -eq 1 ] || { sed -n '4,/^set /{/^set /d;s/^# \{0,1\}//;p;}' "$0" >&2; exit 2; }
packages=artifacts/charts
need_tools helm
rm -rf "$packages"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for chart in charts/*/; do cp -R "${chart%/}" "$work"; done
# Only the values and the CRD's default have such lines.
find "$work" -name '*.yaml' -exec sed -i.original -E \
  "s#^( *(image|repository|default): )(raft-(datastore|operator|agent))\$#\1${RAFT_REGISTRY:-localhost}/\3#" {} +
find "$work" -name '*.original' -delete
for chart in "$work"/*/; do
  # The alerts link to the runbooks in the repository that publishes the chart.
  [ -z "${GITHUB_REPOSITORY:-}" ] || echo "home: ${GITHUB_SERVER_URL:-https://github.com}/$GITHUB_REPOSITORY" >> "$chart/Chart.yaml"
  helm package "$chart" --version "$1" --app-version "$1" --destination "$packages"
done
[ -n "${CHART_REGISTRY:-}" ] || exit 0
for package in "$packages"/*.tgz; do helm push "$package" "oci://$CHART_REGISTRY"; done
