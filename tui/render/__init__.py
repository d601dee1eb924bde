"""Pure functions that turn state into styled text."""
