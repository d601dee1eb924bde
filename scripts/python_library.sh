#!/usr/bin/env bash
# Sourced by each step of the action so that $INTERPRETER finds its shared library.
#
# The builds from actions/setup-python look for libpython in the tool cache of GitHub's hosted runners. Self-hosted
# runners and container jobs need LD_LIBRARY_PATH, which "update-environment: false" leaves unset. Setting it here
# leaves the Python of the job's later steps unchanged.
export LD_LIBRARY_PATH="${INTERPRETER%/bin/*}/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
