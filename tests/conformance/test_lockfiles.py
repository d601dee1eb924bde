"""Compare lock file parsing and rendering with the recorded client runs.

`lockfiles.json` has 156 inputs, with each client's exit code, diagnostics and output file from `providers lock
-platform=linux_amd64`. Only `example.test/acme/plain` gained hashes. That entry was first appended to every input not
listed in `not_appended_to`.
"""

import base64
import json
from functools import cache
from pathlib import Path
from typing import Any

from builders.reading import edited, parse
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.edit import HashChange
from lockwarden.core.terraform.lockfile.migration import moved_entries
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.render import render_lock_file
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import LockFileInvalidError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity

RECORDED: dict[str, Any] = json.loads(Path(__file__).with_name("lockfiles.json").read_text(encoding="utf-8"))
PLAIN = ProviderAddress.parse("example.test/acme/plain")

LINE_DIFFERENCES = {
    "UTF-16": "one error for the whole file says more than one for each of its bytes",
    "unclosed block": "the blocks behind it are read as what they were meant to be, not as its content",
}
"""Files for which Lockwarden reports fewer lines than the clients. The first line still matches."""

MESSAGE_DIFFERENCES = {
    "unclosed comment": "the clients do not say that a comment is the cause",
    "conflict markers in hashes": "the clients do not say that a merge conflict is the cause",
    "conflict markers around blocks": "the clients do not say that a merge conflict is the cause",
    "version: heredoc": "Lockwarden reads no here-documents, and none could be a version",
}
"""Files whose first error message differs from the clients'."""

UNDERSCORE = "address: underscore"
"""The recorded client versions reject this file. Terraform 1.16 accepts it."""

ALL = [(name, client) for name in RECORDED["files"] if name != UNDERSCORE for client in Client]
ACCEPTED = [(name, client) for name, client in ALL if RECORDED["files"][name][client.value]["exit"] == 0]
REJECTED = [case for case in ALL if case not in ACCEPTED]


def load_input(name: str) -> bytes:
    data: bytes = base64.b64decode(RECORDED["files"][name]["input"])
    if name in RECORDED["not_appended_to"]:
        return data
    line_end = b"" if not data or data.endswith(b"\n") else b"\n"
    return data + line_end + str(RECORDED["appended"]).encode()


def get_diagnostics(name: str, client: Client, severity: Severity) -> list[tuple[str, int | None]]:
    recorded = RECORDED["files"][name][client.value]["diagnostics"]
    return [(summary, line) for kind, summary, line in recorded if kind == severity.value]


@cache
def try_parse(name: str, client: Client) -> LockFile | LockFileInvalidError:
    try:
        return parse(load_input(name), path="f", client=client)
    except LockFileInvalidError as error:
        return error


def parse_valid(name: str, client: Client) -> LockFile:
    result = try_parse(name, client)
    assert isinstance(result, LockFile), result
    return result


def parse_invalid(name: str, client: Client) -> LockFileInvalidError:
    result = try_parse(name, client)
    assert isinstance(result, LockFileInvalidError)
    return result


@cache
def parse_client_output(name: str, client: Client) -> LockFile:
    return parse(get_client_output(name, client), path="f")


def get_client_output(name: str, client: Client) -> bytes:
    return str(RECORDED["files"][name][client.value]["written"]).encode()


def extract_plain_hashes(name: str, client: Client) -> frozenset[Hash]:
    """Extract the plain provider's hashes from the client's output without using Lockwarden's parser."""
    block = get_client_output(name, client).decode().split(f'provider "{PLAIN}" {{\n')[1].split("\n}\n")[0]
    lines = block.split("  hashes = [\n")[1].splitlines()
    return frozenset(Hash(line.strip().removeprefix('"').removesuffix('",')) for line in lines[:-1])


def with_plain_hashes(providers: tuple[LockedProvider, ...], hashes: frozenset[Hash]) -> list[LockedProvider]:
    locked = tuple(LockedHash(hash=hash_, line=1) for hash_ in hashes)
    return [replace(entry, hashes=locked) if entry.address == PLAIN else entry for entry in providers]


def test_recording_is_complete() -> None:
    assert len(RECORDED["files"]) == 156
    assert len(ACCEPTED) + len(REJECTED) == 310  # Excludes UNDERSCORE for both clients.
    assert len(ACCEPTED) == 133


@table(("name", "client"), ACCEPTED)
def test_valid_file_parses_with_same_warnings(name: str, client: Client) -> None:
    lock_file = parse_valid(name, client)
    assert lock_file.client is client
    warnings = [
        (warning.summary, warning.line) for warning in lock_file.warnings if warning.severity is Severity.WARNING
    ]
    assert warnings == [entry for entry in get_diagnostics(name, client, Severity.WARNING) if entry[1] is not None]


@table(("name", "client"), REJECTED)
def test_error_lines_match_client(name: str, client: Client) -> None:
    ours = sorted({error.line for error in parse_invalid(name, client).diagnostics})
    theirs = sorted({line for _, line in get_diagnostics(name, client, Severity.ERROR) if line is not None})
    assert ours[0] == theirs[0]
    if name in LINE_DIFFERENCES:
        assert ours != theirs, "the difference is gone: take it out of the table"
    else:
        assert ours == theirs


@table(("name", "client"), REJECTED)
def test_error_summaries_match_client(name: str, client: Client) -> None:
    ours = {(error.summary, error.line) for error in parse_invalid(name, client).diagnostics}
    theirs = set(get_diagnostics(name, client, Severity.ERROR))
    if name in MESSAGE_DIFFERENCES:
        assert not ours <= theirs, "the difference is gone: take it out of the table"
    else:
        assert ours <= theirs


@table(("name", "client"), ACCEPTED)
def test_rendering_matches_client(name: str, client: Client) -> None:
    entries = with_plain_hashes(parse_valid(name, client).providers, extract_plain_hashes(name, client))
    if client is Client.OPENTOFU:
        entries += moved_entries(entries)
    assert render_lock_file(entries, client=client) == get_client_output(name, client)


@table(("name", "client"), ACCEPTED)
def test_no_op_edit_preserves_bytes(name: str, client: Client) -> None:
    lock_file = parse_valid(name, client)
    changes = {entry.address: HashChange(drop=frozenset({Hash("h1:not there")})) for entry in lock_file.providers}
    assert edited(lock_file, changes) == lock_file.data


@table(("name", "client"), ACCEPTED)
def test_hash_edits_preserve_canonical_format(name: str, client: Client) -> None:
    original = parse_client_output(name, client)
    assert original.client is client
    hashes = extract_plain_hashes(name, client)
    bare = parse(edited(original, {PLAIN: HashChange(drop=hashes)}), path="f")
    assert bare.data == render_lock_file(with_plain_hashes(original.providers, frozenset()), client=client)
    assert edited(bare, {PLAIN: HashChange(add=hashes)}) == get_client_output(name, client)


@table(("name", "client"), ACCEPTED)
def test_line_numbers_match_file_text(name: str, client: Client) -> None:
    lines = get_client_output(name, client).decode().split("\n")
    for entry in parse_client_output(name, client).providers:
        assert lines[entry.line - 1] == f'provider "{entry.address}" {{'
        body = lines[entry.line :][: lines[entry.line :].index("}")]
        start = body.index("  hashes = [") if entry.hashes else len(body)
        assert [locked.line for locked in entry.hashes] == [
            entry.line + start + 2 + index for index in range(len(body[start + 1 :][:-1]))
        ]


def test_namespace_with_underscore_is_accepted() -> None:
    assert "ac_me" in {entry.address.namespace for entry in parse_valid(UNDERSCORE, Client.TERRAFORM).providers}
