"""Collect the records that show whether a package was replaced. `core/review/replacements` judges them.

Every proposed write carries a `ReleaseEvidence`: what the repository's lock files, its history and the cache record for
the release. `release_evidence.py` collects it, and sends requests only if a record disagrees with a new package.
"""
