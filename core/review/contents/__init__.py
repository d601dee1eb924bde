"""Compare the files and builds inside packages. Nothing here affects a verdict."""
