#!/bin/sh
# Print the first interpreter on PATH that is Python 3.14 or newer. On macOS, python3 is often 3.9.
# If there is none, print python3, so that venv.sh reports the problem.
IFS=:
for name in python3 'python3.1[4-9]' 'python3.[2-9][0-9]' python; do
  for directory in $PATH; do
    for program in "$directory"/$name; do
      if [ -x "$program" ] && "$program" -I -c 'import sys; sys.exit(sys.version_info < (3, 14))' 2>/dev/null; then
        echo "$program"
        exit 0
      fi
    done
  done
done
echo python3
