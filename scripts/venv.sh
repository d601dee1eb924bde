#!/bin/sh
# Installs pinned dependencies and this checkout into a virtual environment: venv.sh PYTHON DIRECTORY REQUIREMENTS...
set -eu
python=$1
directory=$2
shift 2
"$python" -I -c 'import sys; sys.exit("Lockwarden needs Python 3.11 or newer." if sys.version_info < (3, 11) else 0)'
if ! "$python" -I -c 'import ensurepip, venv' >/dev/null 2>&1; then
  sh "$(dirname "$0")/need.sh" no-such-command=python3-venv
fi
"$python" -I -m venv "$directory"
export PIP_DISABLE_PIP_VERSION_CHECK=1
# Without --no-deps, older pip resolves a dependency with an extra to its newest release and then rejects it as unpinned.
for requirements in "$@"; do
  "$directory/bin/python" -I -m pip install --quiet --no-deps --require-hashes --requirement "$requirements"
done
"$directory/bin/python" -I -m pip install --quiet --no-deps --no-build-isolation --editable .
"$directory/bin/python" -I -m pip check
