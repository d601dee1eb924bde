"""Module calls, sources and the module lock."""
