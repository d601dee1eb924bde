"""Run the shipped action and the CI recipes without a CI service."""
