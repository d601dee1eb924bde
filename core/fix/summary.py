"""Describe the changes of a fix. The lines contain untrusted text, which callers must escape."""

from collections.abc import Iterator

from lockwarden.core.fix.model import EntryFix, FixedFile
from lockwarden.core.values.amounts import format_count


def describe_fixes(file: FixedFile) -> Iterator[str]:
    if file.after is not None and not file.fixes:
        yield "reformatted the lock file; no versions or hashes changed"
    for fix in file.fixes:
        yield f"{fix.after.address}: {', '.join(_list_changes(fix))}"
        yield from (f"  removed {hash_} ({reason})" for hash_, reason in fix.removed.items())
        yield from (f"  warning: {note}" for note in fix.notes)


def _list_changes(fix: EntryFix) -> Iterator[str]:
    before, after = fix.before, fix.after
    if before is None:
        yield f"added at {after.version}"
        if fix.replaces:
            yield f"replacing {fix.replaces}"
    elif before.version != after.version:
        yield f"{'upgraded' if before.version < after.version else 'downgraded'} {before.version} → {after.version}"
    else:
        if added := after.hash_set - before.hash_set:
            yield f"{format_count(len(added), 'hash', 'hashes')} added"
        if fix.removed:
            yield f"{format_count(len(fix.removed), 'hash', 'hashes')} removed"
        if before.constraints != after.constraints:
            yield "constraints updated"
