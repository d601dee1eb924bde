"""Record an audit's requests and responses in an evidence bundle, and replay them offline."""
