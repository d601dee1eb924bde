"""Word a commit from what it changes. This does no I/O."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from lockwarden.core.commands.committing.model import FileEdit, Message
from lockwarden.core.reports.model.grouping import abbreviate_addresses
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockedProvider
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, Approval, normalize_approval
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME, Policy
from lockwarden.core.trust.policy.pin_comments import iter_pin_comments
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.files.policy_files import skim_policy_text

_MAX_ITEMS: Final = 50
_MAX_NAMES: Final = 2
_KEY_ID_DIGITS: Final = 16


class _Item(NamedTuple):
    """One thing that a commit does. The texts are untrusted."""

    summary: str
    details: tuple[str, ...] = ()


class _Move(NamedTuple):
    verb: str
    address: ProviderAddress
    version: Version


def write_message(
    rules: Sequence[FileEdit], lock_files: Sequence[FileEdit], names: Sequence[str], second_reader: SecondReader
) -> Message:
    """`names` are all the files of the commit. They describe it if it changes no provider and no rule."""
    moves, subject = _describe_lock_files(lock_files, second_reader)
    # An approval is what a reviewer must look at, and its policy edit often only saves the mirror.
    approvals_first = sorted(rules, key=lambda edit: edit.name != APPROVALS_FILE)
    new_rules = [item for edit in approvals_first for item in _describe_rules(edit)]
    items = [*moves, *new_rules]
    if not items:
        return _build_message(f"Update {summarize_names(names, 1)}", ())
    if not moves:
        others = len(new_rules) - 1
        subject = items[0].summary + (f", and {format_count(others, 'more rule')}" if others else "")

    lines: list[str] = []
    for item in items[:_MAX_ITEMS]:
        if item.summary == subject:
            lines += item.details
        else:
            lines += (f"- {item.summary}", *(f"  {detail}" for detail in item.details))
    if omitted := items[_MAX_ITEMS:]:
        lines.append(f"- and {len(omitted):,} more")
    return _build_message(subject, lines)


def _build_message(subject: str, lines: Iterable[str]) -> Message:
    """A reason must not start a line of its own, which Git could read as a trailer."""
    return Message(escape_controls(subject), "\n".join(map(escape_controls, lines)))


# Lock files


def _describe_lock_files(edits: Sequence[FileEdit], second_reader: SecondReader) -> tuple[list[_Item], str]:
    """Return an item for each release, and a subject for all of them."""

    @cache  # Many roots have the same lock file.
    def read_entries(data: bytes | None) -> Mapping[ProviderAddress, LockedProvider]:
        if data is None:
            return {}
        lock_file = parse_lock_file(data, path=LOCK_FILE_NAME, second_reader=second_reader)
        return {entry.address: entry for entry in lock_file.entries}

    roots: defaultdict[_Move, list[str]] = defaultdict(list)
    old_versions: defaultdict[_Move, set[Version]] = defaultdict(set)
    for edit in edits:
        try:
            before, after = read_entries(edit.before), read_entries(edit.after)
        except InputError:
            continue  # The commit repairs an invalid file, so we cannot say what it changes.
        for address in {**before, **after}:
            old = before.get(address)
            if (move := _classify(old, after.get(address))) is not None:
                roots[move].append(str(PurePosixPath(edit.name).parent))
                if old is not None and old.version != move.version:
                    old_versions[move].add(old.version)

    names = abbreviate_addresses(move.address for move in roots)
    items = []
    for move, directories in roots.items():
        versions = str(move.version)
        if old_versions[move]:
            versions = f"from {summarize_names(sorted(old_versions[move]), _MAX_NAMES)} to {versions}"
        items.append(_Item(f"{move.verb} {names[move.address]} {versions}{_name_roots(directories)}"))
    if len(items) == 1:
        return items, items[0].summary

    verb = "Upgrade" if all(move.verb == "Upgrade" for move in roots) else "Update"
    providers = next(iter(names.values())) if len(names) == 1 else format_count(len(names), "provider")
    return items, f"{verb} {providers}{_name_roots({name for group in roots.values() for name in group})}"


def _classify(old: LockedProvider | None, new: LockedProvider | None) -> _Move | None:
    if new is None:
        return None if old is None else _Move("Remove", old.address, old.version)
    if old is None:
        return _Move("Lock", new.address, new.version)
    if old.version != new.version:
        return _Move("Upgrade" if old.version < new.version else "Downgrade", new.address, new.version)
    return None if old.hash_set == new.hash_set else _Move("Update the hashes of", new.address, new.version)


def _name_roots(directories: Iterable[str]) -> str:
    names = list(directories)
    if len(names) != 1:
        return f" in {format_count(len(names), 'root')}"
    return "" if names == ["."] else f" in {names[0]}"


# Rules


def _describe_rules(edit: FileEdit) -> list[_Item]:
    """A key file or a signature has no item, because it only belongs to another edit."""
    if edit.name == APPROVALS_FILE:
        return list(_describe_approvals(edit)) or [_Item("Update the Lockwarden approvals")]
    if edit.name.endswith(".hcl"):
        before, after = (skim_policy_text(data or b"", POLICY_FILE_NAME, Path()) for data in (edit.before, edit.after))
        return [*_describe_pins(before, after), *_describe_denials(before, after)] or [_Item(f"Update {edit.name}")]
    return []


def _describe_pins(before: Policy, after: Policy) -> Iterator[_Item]:
    old_pins = {(key.fingerprint, pattern) for key in before.keys for pattern in key.providers}
    providers: defaultdict[str, list[str]] = defaultdict(list)
    for key in after.keys:
        for pattern in key.providers:
            if (key.fingerprint, pattern) not in old_pins:
                providers[key.fingerprint].append(_shorten_pattern(str(pattern)))

    old_comments = set(iter_pin_comments(before))
    comments = [comment for comment in iter_pin_comments(after) if comment not in old_comments]
    for fingerprint, patterns in providers.items():
        reasons = dict.fromkeys(comment.reason for comment in comments if comment.fingerprint == fingerprint)
        summary = f"Pin key {fingerprint[-_KEY_ID_DIGITS:]} for {summarize_names(dict.fromkeys(patterns), _MAX_NAMES)}"
        yield _Item(summary, (f"Fingerprint: {fingerprint}", *(f"Reason: {reason}" for reason in reasons)))


def _shorten_pattern(pattern: str) -> str:
    host, _, rest = pattern.partition("/")
    return rest if host in DEFAULT_REGISTRIES else pattern


def _describe_denials(before: Policy, after: Policy) -> Iterator[_Item]:
    old = {rule.without_location() for rule in before.denials}
    for rule in after.denials:
        if rule.without_location() not in old:
            providers = summarize_names((_shorten_pattern(str(pattern)) for pattern in rule.providers), _MAX_NAMES)
            key = rule.signing_key and f"key {rule.signing_key[-_KEY_ID_DIGITS:]}"
            subject = " ".join(filter(None, (key, providers, str(rule.versions or ""))))
            yield _Item(f"Deny {subject or 'providers'}", (f"Reason: {rule.reason}",))


def _describe_approvals(edit: FileEdit) -> Iterator[_Item]:
    old = set(map(normalize_approval, _read_records(edit.before)))
    by_release: defaultdict[tuple[ProviderAddress, Version], list[Approval]] = defaultdict(list)
    for record in _read_records(edit.after):
        if normalize_approval(record) not in old:
            by_release[record.address, record.version].append(record)
    names = abbreviate_addresses(address for address, _ in by_release)
    for (address, version), records in by_release.items():
        hashes = format_count(len({hash_ for record in records for hash_ in record.hashes}), "hash", "hashes")
        reasons = dict.fromkeys(f"Reason: {record.reason}" for record in records)
        yield _Item(f"Approve {hashes} of {names[address]} {version}", tuple(reasons))


def _read_records(data: bytes | None) -> tuple[Approval, ...]:
    try:
        return read_approvals(data or b"", path=APPROVALS_FILE).records
    except InputError:
        return ()
