"""Apply the user's decisions to a lock file."""
