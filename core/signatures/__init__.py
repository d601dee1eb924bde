"""Verifies detached OpenPGP signatures with gpg in a temporary home directory, one key block at a time."""
