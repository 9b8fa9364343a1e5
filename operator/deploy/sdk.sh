# SPDX-License-Identifier: Apache-2.0

# Finds the .NET SDK. Source this file.
# shellcheck shell=bash

# Exports DOTNET_ROOT, without which compiled programs do not find a runtime in the user's home directory.
need_sdk() {
  local root
  root=$(dotnet --list-sdks 2> /dev/null | sed -n 's|^10\..* \[\(.*\)/sdk\]$|\1|p' | tail -n 1) || true
  [ -n "$root" ] || { echo 'the .NET 10 SDK is not on PATH; install it: https://dotnet.microsoft.com/download' >&2; return 1; }
  export DOTNET_ROOT=$root
}
