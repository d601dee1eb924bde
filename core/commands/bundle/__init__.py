"""The steps of `bundle` that follow the audit."""
