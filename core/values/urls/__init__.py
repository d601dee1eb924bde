"""Parse URLs, and keep their secrets out of every output."""
