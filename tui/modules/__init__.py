"""The modules screen."""
