"""Connections, proxies, DNS and TLS."""
