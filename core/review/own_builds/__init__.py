"""Rules for the packages that a team builds or zips itself, and for their approvals.

Whether an approval covers a package affects verdicts, so that rule is in `verdicts/package_approvals.py`.
"""
