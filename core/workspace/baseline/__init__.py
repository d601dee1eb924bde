"""Read lock files, policies and approvals at the base revision."""
