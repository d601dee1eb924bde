"""Models and rules for module calls, their sources and the module lock."""
