"""Hash verdicts, the user's decisions, and the resulting lock file."""
