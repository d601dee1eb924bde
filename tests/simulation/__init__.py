"""A simulated team that uses every feature together. `judge.py` states the promises that it tests."""
