"""Adjust finished reviews with what the whole run knows, such as inherited entries and other providers' hashes."""
