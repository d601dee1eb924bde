"""Run a command in a particular way, and read what it reported or wrote."""
