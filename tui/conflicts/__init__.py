"""The merge conflict screen."""
