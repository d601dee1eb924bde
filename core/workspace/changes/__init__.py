"""Find what a change edits, how much of it is staged, and which roots it affects."""
