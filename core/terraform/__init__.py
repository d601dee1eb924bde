"""The clients' own file formats."""
