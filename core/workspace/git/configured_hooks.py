"""Turn off the hooks that Git's configuration defines. Git 2.54 and later run them whatever `core.hooksPath` is."""

import os
from collections.abc import Collection

from lockwarden.core.workspace.git.executable import Git


def list_disabling_settings(git: Git, events: Collection[str] | None = None) -> list[str]:
    """Return a value for `git -c` for each hook of these events, or of any event. Blocks."""
    # Git 2.54 can turn a hook off only by its name.
    listing = git.run("config", "-z", "--get-regexp", r"^hook\..+\.event$", operation="find the hooks").stdout
    entries = (entry.partition("\n") for entry in os.fsdecode(listing).split("\0")[:-1])
    hooks = {key.removesuffix(".event") for key, _, event in entries if events is None or event in events}
    return [f"{hook}.enabled=false" for hook in sorted(hooks)]
