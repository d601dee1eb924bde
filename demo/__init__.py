"""Simulated registries, mirrors and providers for the demo, tests and screenshots."""
