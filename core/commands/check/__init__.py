"""The steps of `core/commands/check/run.py`. Read `plan.py` first, and then `evaluation.py`."""
