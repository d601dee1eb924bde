"""Handle a fix that needs an approval of a patched or in-house build.

If a new version needs a mirror approval, the TUI plans the fix a second time. `pending_builds.py` then assumes the
records that the user has selected.
"""
