#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Checks the repository's root, C# formatting and analyzer rules, documentation prose and links, shell scripts, Python, JavaScript,
# Helm charts and GitHub workflows. Runs all checks even if one fails.
set -uo pipefail

CDPATH='' cd "$(dirname "$0")/.." || exit 1
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh
failures=()

check() {
  local name=$1
  shift
  echo "== $name"
  "$@" || failures+=("$name")
}

shell_scripts() { git ls-files -z --cached --others --exclude-standard | xargs -0 grep -lE '^#!.*\b(ba)?sh$|^# shellcheck shell=bash' --; }

lint_shell() { shell_scripts | xargs shellcheck --external-sources --severity=warning; }

# The Python files in other folders are older than this check.
lint_python() { flake8 --max-line-length=140 tests/Integration/Surroundings/{Applications,Callers}; }

# The JavaScript files in other folders are older than this check.
lint_javascript() {
  local rules='{no-undef: 2, no-unused-vars: 2, no-unreachable: 2, eqeqeq: 2, prefer-const: 2, semi: 2, max-len: [2, 140]}'
  need_npm && npx --yes --prefer-offline eslint@9.9.1 --no-config-lookup --global console,process,require --rule "$rules" \
    tests/Integration/Surroundings/Callers
}

# Output that a mistyped command leaves in the root would otherwise be committed unnoticed.
lint_root() {
  local known=(
    .ci .devcontainer .dockerignore .editorconfig .gitattributes .github .gitignore CHANGELOG.md CONTRIBUTING.md Directory.Build.props
    Directory.Packages.props LICENSE Makefile NOTICE README.md Raft.sln SECURITY.md charts crds datastore docs global.json operator tests
  ) unknown
  unknown=$(git ls-files --cached --others --exclude-standard | cut -d / -f 1 | sort -u | grep -vxF "$(printf '%s\n' "${known[@]}")")
  [ -z "$unknown" ] || { printf 'Unknown entries in the root; delete them, or list them in tests/lint.sh:\n%s\n' "$unknown"; return 1; }
}

lint_charts() {
  local chart code=0
  for chart in charts/*/Chart.yaml; do helm lint --strict --quiet "$(dirname "$chart")" || code=1; done
  return $code
}

need_packages shellcheck flake8 || exit 1
need_tools helm actionlint || exit 1
check 'entries in the root' lint_root
# The build runs the analyzers and the style rules. Unlike a complete `dotnet format`, its result is reused by the tests.
check 'C# analyzers and types' dotnet build Raft.sln -c "${CONFIGURATION:-Release}" --nologo -v quiet
check 'C# formatting' dotnet format whitespace --folder --verify-no-changes --exclude artifacts '**/obj' '**/bin'
check 'prose, links and dependencies' tests/run.sh Architecture
check 'shell scripts' lint_shell
check 'Python' lint_python
check 'JavaScript' lint_javascript
check 'Helm charts' lint_charts
check 'GitHub workflows' actionlint

[ ${#failures[@]} -eq 0 ] && { echo 'lint: no problems found'; exit 0; }
printf 'lint: problems in %s\n' "${failures[@]}"
exit 1
