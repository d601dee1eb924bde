"""Plan and run audits. `bundle_*.py` record and replay an evidence bundle."""
