# SPDX-License-Identifier: Apache-2.0

# Manages the plain cluster's long-running processes. Each is recorded with its process ID and start time, because PIDs are reused.
# shellcheck shell=bash
# shellcheck disable=SC2154

# Prints a process's start time, or nothing if the process has exited or is a zombie.
start_time_of() { awk '{ sub(/.*\) /, ""); if ($1 != "Z") print $20 }' "/proc/$1/stat" 2> /dev/null; }

is_running() {
  local pid started
  read -r pid started 2> /dev/null < "$state/pids/$1" || return 1
  [ -n "$started" ] && [ "$(start_time_of "$pid")" = "$started" ]
}

process_of() { cut -d ' ' -f 1 "$state/pids/$1"; }

# start NAME COMMAND...: starts a background process with its output in log/NAME.log, unless it is already running.
start() {
  local name=$1 pid
  shift
  is_running "$name" && return 0
  mkdir -p "$state/pids" "$state/log"
  setsid "$@" >> "$state/log/$name.log" 2>&1 < /dev/null &
  pid=$!
  echo "$pid $(start_time_of "$pid")" > "$state/pids/$name"
}

# stop NAME...: sends SIGTERM, then SIGKILL to any process still running after ten seconds. SIGNAL=KILL sends SIGKILL immediately.
stop() {
  local name pid deadline=$((SECONDS + 10))
  for name in "$@"; do
    is_running "$name" || continue
    read -r pid _ < "$state/pids/$name"
    kill -"${SIGNAL:-TERM}" -- "-$pid" 2> /dev/null || true
  done
  for name in "$@"; do
    while is_running "$name" && [ $SECONDS -lt $deadline ]; do sleep 0.1; done
    if is_running "$name"; then read -r pid _ < "$state/pids/$name"; kill -KILL -- "-$pid" 2> /dev/null || true; fi
    rm -f "$state/pids/$name"
  done
}

# await SECONDS WHAT COMMAND...: repeats the command until it succeeds, or fails after the given time.
await() {
  local seconds=$1 what=$2 deadline=$((SECONDS + $1))
  shift 2
  until "$@" > /dev/null 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      echo "$what: timed out after $seconds s; the logs are in $state/log" >&2
      return 1
    fi
    sleep 0.3
  done
}
