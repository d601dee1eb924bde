"""Predict whether `init` can install each locked provider, per platform and source."""
