"""Rules that report problems beyond hash verdicts: policy requirements, bans, installability and configuration."""
