"""Handle a fix that needs an approval of a patched or in-house build."""
