#!/bin/sh
# Installs pinned dependencies and this checkout into a virtual environment: venv.sh PYTHON DIRECTORY REQUIREMENTS...
set -eu
python=$1
directory=$2
shift 2
if ! "$python" -I -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
  echo "Lockwarden needs Python 3.11 or newer. Install it (on macOS: brew install python), or run make PYTHON=/path/to/python." >&2
  exit 1
fi
if ! "$python" -I -c 'import ensurepip, venv' >/dev/null 2>&1; then
  sh "$(dirname "$0")/need.sh" no-such-command=python3-venv
fi
"$python" -I -m venv "$directory"
export PIP_DISABLE_PIP_VERSION_CHECK=1
# Without --no-deps, older pip resolves a dependency with an extra to its newest release and then rejects it as unpinned.
# Most modules are never imported, so leave the compiling to Python.
for requirements in "$@"; do
  "$directory/bin/python" -I -m pip install --quiet --no-compile --no-deps --require-hashes --requirement "$requirements"
done
"$directory/bin/python" -I -m pip install --quiet --no-deps --no-build-isolation --editable .
"$directory/bin/python" -I -m pip check
