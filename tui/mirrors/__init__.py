"""The guided flow for approving a mirror."""
