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

# GitHub prefers a cache of the run's own ref, and a pull request can write one for its merge ref or in a merge queue.
# So only runs on the default branch restore. A workflow expression would ignore the case of the branch's name.
restores=false
saves=false
if [ "$EVENT" = schedule ] || [ "$REF" = "refs/heads/$DEFAULT_BRANCH" ]; then
  case $EVENT in
    push | schedule) restores=true saves=true ;;
    workflow_dispatch) restores=true ;;
    pull_request_target)
      # A pull request's run can also read the caches of its target branch.
      if [ "$TARGET_BRANCH" = "$DEFAULT_BRANCH" ]; then
        restores=true
      fi
      ;;
  esac
fi

if [ "$restores" = false ]; then
  echo "::notice::Lockwarden does not use its cache in this run, because a pull request could have written it." \
    "Only push, schedule, workflow_dispatch and pull_request_target events of the default branch use the cache."
  exit 0
fi

printf 'directory=%s\n' "$CACHE_DIRECTORY" >>"$GITHUB_OUTPUT"
if [ "$saves" = true ]; then
  # GitHub never overwrites a cache, and one run can have several jobs and attempts.
  printf 'save-key=lockwarden-hashes-%s\n' "$GITHUB_RUN_ID-$RANDOM-$RANDOM" >>"$GITHUB_OUTPUT"
fi
