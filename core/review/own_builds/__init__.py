"""Rules for the packages that a team builds or zips itself, and for their approvals.

Whether an approval covers a package affects verdicts, so that rule is in `core/review/verdicts/package_approvals.py`.

- `locked_builds.py` finds the approved builds that an entry locks, and `oci_archives.py` lets an approved `zh` pass.
- `declared_providers.py` decides whether an in-house hash needs an approval.
- `expiring_approvals.py` warns before an approval expires.
- `patch_only.py` says why a write omits the publisher's hashes.
"""
