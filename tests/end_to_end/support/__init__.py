"""Code that end-to-end tests share, in one package for each subject. Shared fixtures belong in `conftest.py`."""
