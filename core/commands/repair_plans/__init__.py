"""Repair lock files so that they match the configuration and contain only authenticated hashes.

Start reading at `steps.py`, which plans a `fix` or an `upgrade`.
"""
