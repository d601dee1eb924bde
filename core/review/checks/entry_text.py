"""The problems that an entry's own text shows."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.review.changes.registry_moves import check_implicit_migration
from lockwarden.core.review.changes.similar_names import describe_non_ascii_letters
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.problem import Problem

_HOMOGLYPH_HINT: Final = (
    "check the spelling of the provider address. Letters from other alphabets can look like ASCII letters"
)


def check_entry_text(entry: LockedProvider) -> Iterator[Problem]:
    host = entry.address.hostname
    if host.international:
        yield Problem(
            code=ProblemCode.INTERNATIONAL_HOST,
            severity=Severity.NOTE,
            message=f"the hostname {host.display} ({host.ascii}) contains non-ASCII letters: "
            f"{'; '.join(describe_non_ascii_letters(host.display))}",
            hint=_HOMOGLYPH_HINT,
        )
    name = f"{entry.address.namespace}/{entry.address.type}"
    if foreign := describe_non_ascii_letters(name):
        yield Problem(
            code=ProblemCode.INTERNATIONAL_NAME,
            severity=Severity.NOTE,
            message=f"the name {name} contains non-ASCII letters: {'; '.join(foreign)}",
            hint=_HOMOGLYPH_HINT,
        )
    yield from check_implicit_migration(entry)
    if entry.moved_from is not None:
        return
    if not entry.protects:
        yield Problem(
            code=ProblemCode.ACCEPTS_ANY_PACKAGE,
            severity=Severity.ERROR,
            message="no h1 or zh hash is locked for this provider, so `init` will accept any package",
            hint="add the provider's hashes, or remove the entry if the provider is unused",
        )
    elif not any(hash_.usable for hash_ in entry.hash_set):
        yield Problem(
            code=ProblemCode.REFUSES_EVERY_ARCHIVE,
            severity=Severity.ERROR,
            message="no valid hash is locked for this provider, so `init` will reject every package archive",
            hint=Hint("remove the invalid hashes and run " + quote_command("lock"), Action.REPLACE_HASHES),
        )
