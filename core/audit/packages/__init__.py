"""Read what is inside a verified package: its files and its build information."""
