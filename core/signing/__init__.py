"""Signature schemes other than OpenPGP."""
