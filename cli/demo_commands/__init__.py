"""`lockwarden demo COMMAND`: run the real commands on sample data."""
