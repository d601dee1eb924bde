#!/usr/bin/env bash
# Decide whether the GitHub Action restores and saves computed hashes. Whoever can write that cache can forge an h1.
#
# Inputs:
#   CACHE           the action's `cache` input
#   CACHE_DIRECTORY a directory outside the checkout
#   EVENT, REF      the run's event and its full ref
#   TARGET_BRANCH   the pull request's target, or empty
#   DEFAULT_BRANCH  the repository's default branch
# Outputs:
#   directory       set if the cache is restored
#   save-key        set if the cache is also saved
set -euo pipefail

if [ "$CACHE" != true ]; then
  echo "error: the input cache is neither true nor false"
  echo "hint: write \`cache: true\`, or remove the input"
  exit 2
fi

# GitHub prefers a cache of the run's own ref. Whoever can write one can also edit the workflow of such a run.
# The exception is pull_request_target, which runs the default branch's workflow, but reads its target's caches too.
if [ "$EVENT" = pull_request_target ] && [ "$TARGET_BRANCH" != "$DEFAULT_BRANCH" ]; then
  echo "::notice::Lockwarden does not use its cache, because the target branch could have written it."
  exit 0
fi
printf 'directory=%s\n' "$CACHE_DIRECTORY" >>"$GITHUB_OUTPUT"

# A schedule always runs on the default branch. A workflow expression would ignore the case of the branch's name.
if [ "$EVENT" = schedule ] || { [ "$EVENT" = push ] && [ "$REF" = "refs/heads/$DEFAULT_BRANCH" ]; }; then
  # GitHub never overwrites a cache, and one run can have several jobs and attempts.
  printf 'save-key=lockwarden-hashes-%s\n' "$GITHUB_RUN_ID-$RANDOM-$RANDOM" >>"$GITHUB_OUTPUT"
fi
