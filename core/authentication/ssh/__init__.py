"""Parse and verify SSH, minisign and signify signatures."""
