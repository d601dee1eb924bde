"""The steps of `core/commands/check.py`. Read `plan.py` first, and then `evaluation.py`."""
