"""The signing keys screen."""
