#!/bin/sh
# Run two commands at once, and fail if either fails: in_parallel.sh "FIRST COMMAND" SECOND COMMAND...
# The second command shows its progress. The output of the first is printed when both have finished.
set -u
log=$(mktemp)
sh -c "exec $1" >"$log" 2>&1 &
first=$!
trap 'rm -f "$log"' EXIT
# A background job ignores Ctrl-C.
trap 'kill "$first" 2>/dev/null; exit 130' INT TERM
shift

status=0
"$@" || status=$?
wait "$first" || status=$?
cat "$log"
exit "$status"
