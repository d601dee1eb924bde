"""Evidence collected about hashes, before any policy or verdict is applied."""
