"""Hints that carry an action, so that the TUI can name a key where the CLI names a command or an option."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, auto
from typing import Final, Self

from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.shell_words import quote_word
from lockwarden.core.values.versions import Version


class Action(Enum):
    """The action that a hint suggests. The TUI has one template for each member."""

    ACCEPT_MOVED_MODULE = auto()
    ADD_DIRECT_SOURCE = auto()
    ADD_MIRROR_SOURCE = auto()
    ADD_OCI_SOURCE = auto()
    ADD_ORIGIN = auto()
    ADD_SOURCE = auto()
    ADD_TO_MIRROR = auto()
    ALLOW_HTTP = auto()
    ALLOW_REMOVAL = auto()
    ALLOW_TOKEN_HOST = auto()
    APPROVE_AND_SIGN = auto()
    CHECK_OTHER_CLIENT = auto()
    CHECK_PLATFORM = auto()
    CHOOSE_PLATFORMS = auto()
    COMPARE_REGISTRIES = auto()
    DIFF_MODULE = auto()
    DROP_PLATFORM = auto()
    FETCH_MODULES = auto()
    FILL_MIRROR = auto()
    FIX = auto()
    FREE_CACHE_SPACE = auto()
    GO_ONLINE = auto()
    COMPARE_MIRROR = auto()
    REVIEW_MISMATCH = auto()
    INSPECT_MIRROR_PACKAGE = auto()
    INSPECT_RELEASE = auto()
    INSPECT_SIGNATURES = auto()
    INSTALL_AND_LOCK_MODULE = auto()
    LIST_MODULES = auto()
    LOCK_HASHES = auto()
    LOCK_LOST_PLATFORM = auto()
    LOCK_MODULE = auto()
    LOCK_MODULE_REVISION = auto()
    LOCK_PLATFORM = auto()
    LOCK_PLATFORMS = auto()
    MOVE_CACHE = auto()
    MOVE_FILE_OUTSIDE = auto()
    PIN_KEY = auto()
    PIN_MANUALLY = auto()
    PRUNE = auto()
    QUERY_MODULES = auto()
    QUERY_ONLINE = auto()
    RAISE_TIMEOUT = auto()
    RAISE_TIMEOUT_OR_INVESTIGATE = auto()
    REDUCE_JOBS = auto()
    REINSTALL_MODULE = auto()
    RELOCK_MODULE = auto()
    REPAIR_MODULE_LOCK = auto()
    REPLACE_HASHES = auto()
    RESOLVE_CONFLICT = auto()
    RESTART_WRITABLE = auto()
    RESTORE_PLATFORMS = auto()
    REVIEW_AND_LOCK = auto()
    REVIEW_ENTRY = auto()
    SEARCH_RECURSIVELY = auto()
    SELECT_POLICY = auto()
    SHOW_FINGERPRINT = auto()
    SIGN_APPROVALS = auto()
    TRACK_LOCK_FILE = auto()
    TRUST_EVIDENCE_SIGNER = auto()
    UNSET_VARIABLE = auto()
    USE_NEW_RULES = auto()
    UPGRADE = auto()

    # Aliases for backward compatibility.
    CREATE_LOCK_FILE = FIX


LOCK_ACTIONS: Final = frozenset(
    {
        Action.LOCK_HASHES,
        Action.LOCK_PLATFORM,
        Action.LOCK_PLATFORMS,
        Action.REPLACE_HASHES,
        Action.RESTORE_PLATFORMS,
        Action.REVIEW_AND_LOCK,
    }
)
"""The actions that add hashes to an entry."""


class Hint(str):
    """The CLI text of a hint, with the action and the arguments from which the TUI builds its own text.

    `+` and `join_hints` preserve the action. Other string operations, including f-strings and `str()`, return
    only the CLI text.
    """

    __slots__ = ("action", "arguments", "parts")

    action: Action | None
    arguments: dict[str, str]
    parts: tuple[str, ...]
    """The operands, if this hint is the result of `+`."""

    def __new__(cls, text: str, action: Action | None = None, **arguments: object) -> Self:
        """Attach an action and its template arguments to the CLI text."""
        hint = super().__new__(cls, text)
        hint.action = action
        hint.arguments = {name: str(value) for name, value in arguments.items()}
        hint.parts = ()
        return hint

    def __add__(self, other: str) -> Hint:
        return _concatenate(self, other)

    def __radd__(self, other: str) -> Hint:
        return _concatenate(other, self)


def _concatenate(*parts: str) -> Hint:
    hint = Hint("".join(parts))
    hint.parts = parts
    return hint


ADD_TO_MIRROR_HINT: Final = Hint("add the package to the mirror", Action.ADD_TO_MIRROR)


def suggest_fix(purpose: str, arguments: str = "") -> Hint:
    """Recommend `fix` with shell-quoted `arguments`. `purpose` completes "run … to"."""
    suffix = f" {arguments}" if arguments else ""
    return Hint(f"run `lockwarden fix{suffix}` to {purpose}", Action.FIX, purpose=purpose)


def add_fix_arguments(hint: str, arguments: str) -> str:
    """Add shell-quoted arguments to each `fix` command that the hint recommends."""
    if not isinstance(hint, Hint):
        return hint
    if hint.parts:
        return _concatenate(*(add_fix_arguments(part, arguments) for part in hint.parts))
    if hint.action is Action.FIX and "purpose" in hint.arguments:
        return suggest_fix(hint.arguments["purpose"], arguments)
    return hint


def suggest_fill_mirror(directory: str = "DIR", platform: Platform | None = None) -> Hint:
    """Recommend copying the locked packages to a mirror's directory."""
    output = quote_word(directory)
    if platform is None:
        return Hint(f"run `lockwarden fill-mirror --output {output}`", Action.FILL_MIRROR, output=output)
    return Hint(
        f"run `lockwarden fill-mirror --output {output} --platform {platform}`", Action.FILL_MIRROR, output=output
    )


def suggest_version(address: ProviderAddress, version: Version) -> Hint:
    """Recommend locking one version, which may be older than the locked one."""
    name = f"{address.namespace}/{address.type}"
    return Hint(f"run `lockwarden fix --upgrade {name}={version}`", Action.UPGRADE, name=name, version=version)


def suggest_pin(fingerprint: str, address: ProviderAddress, policy_path: str = "") -> Hint:
    """Recommend a pin. CI reads the policy from the base, so the pin must be merged before the change that needs it."""
    block = f'signing_key "{fingerprint}" {{ providers = ["{address}"] }}'
    text = f"add `{block}` to {policy_path or 'the policy'}, in a pull request of its own"
    return Hint(text, Action.PIN_KEY, fingerprint=fingerprint, address=address)


def suggest_confirmed_pin(fingerprint: str, address: ProviderAddress, policy_path: str) -> Hint:
    confirm = "confirm the new fingerprint with the publisher through a channel other than the registry. Then "
    return confirm + suggest_pin(fingerprint, address, policy_path)


def suggest_unhiding(address: ProviderAddress, mirrors: Iterable[str]) -> str:
    """Explain that directories such as `~/.terraform.d/plugins` replace the registry for the providers in them."""
    directories = " and ".join(f"{mirror}/{address}" for mirror in mirrors)
    return (
        "`init` does not query the registry for a provider that has a local copy. To use the registry, delete "
        f"{directories}. Otherwise add the missing package there"
    )


def suggest_adding_directory(address: ProviderAddress, directory: str) -> str:
    """Explain that a `provider_installation` block turns off directories such as `~/.terraform.d/plugins`."""
    return (
        f"{directory} has this provider, but `init` ignores that directory because the CLI configuration has a "
        f'`provider_installation` block. To use it, add `filesystem_mirror {{ path = "{directory}" }}` there, and '
        f'`exclude = ["{address}"]` to each other method'
    )


def suggests(text: str, *actions: Action) -> bool:
    """Return whether the hint, or any part of it, carries one of the actions."""
    return isinstance(text, Hint) and (text.action in actions or any(suggests(part, *actions) for part in text.parts))


def find_arguments(text: str, action: Action) -> dict[str, str]:
    """Return the arguments of the first part of a hint that carries the action."""
    if not isinstance(text, Hint):
        return {}
    if text.action is action:
        return text.arguments
    return next(filter(None, (find_arguments(part, action) for part in text.parts)), {})


def join_hints(hints: Iterable[str]) -> str:
    """Join the distinct, non-empty hints with semicolons, preserving their actions."""
    parts = [part for hint in dict.fromkeys(hints) if hint for part in ("; ", hint)][1:]
    return _concatenate(*parts) if any(isinstance(part, Hint) for part in parts) else "".join(parts)


def encode_hint(value: object) -> str:
    """Serialise a hint as its CLI text. Pass this as `enc_hook` to msgspec, which rejects subclasses of `str`."""
    if not isinstance(value, Hint):
        raise TypeError(f"cannot serialise {type(value).__name__}")
    return str(value)
