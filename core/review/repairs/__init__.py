"""Find what a repair must preserve of the old entry: its platforms, and any evidence of tampering."""
