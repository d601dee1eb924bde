"""Public keys, their fingerprints and the results of verification, as values. Nothing here verifies a signature.

Start reading at `signing_keys.py` for GPG, or at `schemes.py` for the other signatures.
"""
