"""Side products. Nothing else in `core` imports them, so you can skip them to learn the main job.

Start reading at the one that you need:

- `organisation/run.py` audits many repositories.
- `conflicts/run.py` resolves merge conflicts in lock files, for `resolve`.
- `compare/registry_comparison.py` compares releases between registries.
- `backfill/runner.py` adds missing hashes to a registry's metadata.
"""
