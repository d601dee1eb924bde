"""The policy: trusted keys and mirrors per provider, and requirements for lock files."""
