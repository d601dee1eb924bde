"""Decide which hashes and platforms the audit of one release must cover. Start reading at `release_plans.py`.

Approvals steer the downloads as well as the verdicts. The audit downloads the mirror's package for the platform of each
locked, approved build, and can stop searching the origin for that `h1` (`approved_hashes.py`). A new approval can
therefore need a new audit, which `reuse.py` decides.
"""
