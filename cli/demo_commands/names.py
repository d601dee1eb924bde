"""The commands that run in the demo. `--help` imports this module, so it imports no implementation."""

from typing import Final

DEMO_COMMANDS: Final = ("check", "list", "keys", "why", "pin", "fix", "lock", "upgrade")
"""`pin`, `lock` and `upgrade` are here because the hints of the others name them."""
