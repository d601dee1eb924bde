"""Evaluate the expressions whose values are known before `init` runs."""
