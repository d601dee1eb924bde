"""The shared HTTP client and its security rules."""
