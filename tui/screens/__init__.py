"""Shared screens, dialogs and key bindings."""
