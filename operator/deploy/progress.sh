# SPDX-License-Identifier: Apache-2.0

# Helpers that print progress messages. Source this file.
# shellcheck shell=bash

# Exported, so that child scripts report elapsed time from the same starting point.
export PROGRESS_START=${PROGRESS_START:-$(date +%s)}

progress() { printf '[%4ds] %s\n' $(($(date +%s) - PROGRESS_START)) "$*" >&2; }

# with_progress WHAT COMMAND...: runs a command quietly. While it runs, prints the last line of its output from time to time; prints more of
# the output if it fails. If the command is a shell function, `set -e` does not apply inside it.
with_progress() {
  local what=$1 log reporter code=0
  shift
  log=$(mktemp)
  progress "$what"
  # Close descriptor 9, so that a leftover sleep process does not hold the lock taken by lock_cache.
  report_progress "$what" "$log" 9>&- &
  reporter=$!
  "$@" > "$log" 2>&1 || code=$?
  kill "$reporter" 2> /dev/null || true
  wait "$reporter" 2> /dev/null || true
  [ "$code" -eq 0 ] || { progress "$what: failed"; tail -n 60 "$log" >&2; }
  rm -f "$log"
  return "$code"
}

# Prints progress periodically, and exits if the parent script is interrupted. The sleep must not keep the script's output open.
report_progress() {
  local last
  sleep 4 > /dev/null 2>&1
  while kill -0 $$ 2> /dev/null && [ -f "$2" ]; do
    # Strip colour codes and kind's status symbols.
    last=$(tr '\r' '\n' < "$2" | sed -e 's/[[:cntrl:]]\[[0-9;?]*[a-zA-Z]//g' -e 's/^[^[:alnum:]#]*//' -e 's/[[:space:].]*$//' -e '/^$/d' | tail -n 1 | cut -c 1-100)
    progress "$1${last:+ ($last)} ..."
    sleep 10 > /dev/null 2>&1
  done
}
