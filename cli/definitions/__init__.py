"""Command and option declarations. Implementations are imported only when a command runs."""
