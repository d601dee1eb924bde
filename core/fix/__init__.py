"""Repair lock files so that they match the configuration and contain only authenticated hashes."""
