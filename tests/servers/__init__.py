"""Shared loopback test servers with real TLS and a request log."""
