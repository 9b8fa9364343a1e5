#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Generates the CRD from the types in this directory, along with the chart files that depend on the CRD.
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)
dotnet run --project "$repository/operator/Host" -c "${CONFIGURATION:-Release}" -- crds --repository "$repository"
