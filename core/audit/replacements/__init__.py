"""Collect the records that show whether a package was replaced. `core/review/replacements` judges them."""
