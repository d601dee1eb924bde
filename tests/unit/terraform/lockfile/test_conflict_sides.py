"""Parsing conflicted lock files and rendering their resolution."""

import pytest
from builders.audits import ADDRESS, h1, zh
from builders.reading import SECOND_READER
from builders.reviews import HEADER, entry_text
from msgspec.structs import replace

from lockwarden.core.terraform.lockfile import conflict_sides
from lockwarden.core.terraform.lockfile.conflict_markers import BrokenMarkersError
from lockwarden.core.terraform.lockfile.conflict_sides import (
    ConflictedLockFile,
    ConflictKind,
    apply_index_stages,
    build_markers_error,
    parse_index_stages,
)
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.terraform.lockfile.resolved_text import render_resolved_lock_file
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import LockFileEditError, LockFileInvalidError

GADGET = "registry.example.test/acme/gadget"
ZETA = "registry.example.test/acme/zeta"
OLD, NEW = (zh("old"), h1("old")), (zh("new"), h1("new"))


def try_parse(text: str, client: Client | None = None) -> ConflictedLockFile | None:
    return conflict_sides.parse_conflict(text.encode(), path="lock", second_reader=SECOND_READER, client=client)


def parse(text: str, client: Client | None = None) -> ConflictedLockFile:
    conflict = try_parse(text, client)
    assert conflict is not None
    return conflict


def make_hunk(ours: str, theirs: str) -> str:
    return f"<<<<<<< HEAD\n{ours}=======\n{theirs}>>>>>>> topic\n"


def summarize(conflict: ConflictedLockFile) -> dict[str, list[tuple[str, str, int]]]:
    return {
        side.name: [
            (provider.address.type, str(provider.version), provider.line) for provider in side.lock_file.providers
        ]
        for side in conflict.sides
    }


class TestSides:
    def test_conflict_around_whole_blocks(self) -> None:
        ours, theirs = entry_text(*OLD), entry_text(*NEW, version="1.3.0")
        conflict = parse(HEADER + make_hunk(ours, theirs))
        assert conflict.kind is ConflictKind.MARKERS
        assert summarize(conflict) == {"ours": [("widget", "1.2.3", 5)], "theirs": [("widget", "1.3.0", 14)]}
        assert [side.label for side in conflict.sides] == ["HEAD", "topic"]
        assert [hash_.line for hash_ in conflict.sides[1].lock_file.providers[0].hashes] == [17, 18]

    def test_conflict_inside_block(self) -> None:
        lines = entry_text(*OLD).splitlines(keepends=True)
        assert "version" in lines[2]
        text = (
            HEADER + "".join(lines[:2]) + make_hunk(lines[2], lines[2].replace("1.2.3", "1.3.0")) + "".join(lines[3:])
        )
        assert summarize(parse(text)) == {"ours": [("widget", "1.2.3", 4)], "theirs": [("widget", "1.3.0", 4)]}

    def test_duplicate_blocks_are_treated_as_sides(self) -> None:
        text = HEADER + entry_text(*OLD) + entry_text(address=GADGET) + entry_text(*NEW, version="1.3.0")
        conflict = parse(text)
        assert conflict.kind is ConflictKind.REPEATED
        assert not conflict.is_unfinished
        assert summarize(conflict) == {
            "block-1": [("widget", "1.2.3", 4), ("gadget", "1.2.3", 12)],
            "block-2": [("widget", "1.3.0", 16)],
        }
        assert [side.layer for side in conflict.sides] == [1, 2]

    def test_side_with_duplicate_provider_is_split(self) -> None:
        conflict = parse(HEADER + make_hunk(entry_text(*OLD) + entry_text(*NEW), entry_text(*NEW)))
        assert [side.name for side in conflict.sides] == ["ours", "ours-2", "theirs"]

    def test_client_is_explicit_or_detected_from_header(self) -> None:
        terraform = HEADER.replace("tofu", "terraform")
        assert parse(make_hunk(terraform, HEADER) + entry_text()).client is Client.TERRAFORM
        assert parse(make_hunk("", terraform) + entry_text()).client is Client.TERRAFORM
        assert parse(make_hunk("# a\n", "# b\n") + entry_text()).client is Client.OPENTOFU
        assert parse(make_hunk(terraform, HEADER) + entry_text(), Client.OPENTOFU).client is Client.OPENTOFU

    def test_clean_file_has_no_conflict(self) -> None:
        assert try_parse(HEADER + entry_text(*OLD)) is None
        assert try_parse(f"/*\n{make_hunk('', '')}*/\n{HEADER}{entry_text(*OLD)}") is None

    def test_invalid_side_is_reported_with_name_and_line(self) -> None:
        text = HEADER + make_hunk(entry_text(*OLD), entry_text(*NEW).replace("1.2.3", "one"))
        with pytest.raises(LockFileInvalidError) as caught:
            try_parse(text)
        diagnostic = caught.value.diagnostics[0]
        assert diagnostic.message.startswith("theirs: the version of registry.example.test/acme/widget is invalid")
        assert diagnostic.line == 15

    def test_markers_inside_comment_are_rejected(self) -> None:
        hidden = f"/*\n{make_hunk('a', 'b').replace('a=', 'a' + chr(10) + '=').replace('b>', 'b' + chr(10) + '>')}*/\n"
        with pytest.raises(BrokenMarkersError) as caught:
            try_parse(HEADER + hidden + make_hunk(entry_text(*OLD), entry_text(*NEW)))
        assert caught.value.line == 4
        assert "comment" in caught.value.reason
        comments = "# one\n/* two\nlines */\n"
        assert try_parse(HEADER + comments + make_hunk(entry_text(*OLD), entry_text(*NEW)) + comments) is not None

    def test_too_many_duplicate_blocks_are_rejected(self) -> None:
        text = HEADER + entry_text(*OLD) * 17
        with pytest.raises(LockFileInvalidError, match="more than 16 duplicate") as caught:
            try_parse(text)
        assert "init" not in caught.value.diagnostics[0].hint, "regenerating the file can move other providers"

    def test_marker_error_has_location_and_hint(self) -> None:
        error = build_markers_error(BrokenMarkersError(7, "it is torn"), "lock")
        assert str(error).startswith("lock:7: ")
        assert "it is torn" in str(error)
        assert "git checkout --merge" in error.hint


class TestStages:
    def test_sides_are_parsed_from_index_stages(self) -> None:
        ours, theirs = (HEADER + entry_text(*hashes) for hashes in (OLD, NEW))
        conflict = parse_index_stages(b"torn", ours.encode(), theirs.encode(), path="lock", second_reader=SECOND_READER)
        assert conflict.kind is ConflictKind.STAGES
        assert conflict.is_unfinished
        assert summarize(conflict) == {"ours": [("widget", "1.2.3", 4)], "theirs": [("widget", "1.2.3", 4)]}
        assert conflict.sides[0].label == "ours in the Git index"

    def test_index_restores_auto_merged_version(self) -> None:
        ours = HEADER + entry_text(*OLD)
        theirs = HEADER + entry_text(*NEW, version="1.3.0")
        rows = [f'    "{hash_}",\n' for hash_ in sorted((*OLD, *NEW))]
        merged = HEADER + entry_text(*OLD, *NEW, version="1.3.0")
        for row in rows:
            merged = merged.replace(row, "")
        own = [[row for row in rows if row.split('"')[1] in {str(hash_) for hash_ in side}] for side in (OLD, NEW)]
        merged = merged.replace("  hashes = [\n", "  hashes = [\n" + make_hunk("".join(own[0]), "".join(own[1])))
        conflict = parse(merged)
        assert summarize(conflict)["ours"] == [("widget", "1.3.0", 4)]
        restored = apply_index_stages(conflict, ours.encode(), theirs.encode(), second_reader=SECOND_READER)
        assert summarize(restored) == {"ours": [("widget", "1.2.3", 4)], "theirs": [("widget", "1.3.0", 4)]}
        assert [hash_.line for hash_ in restored.sides[0].lock_file.providers[0].hashes] == [8, 9]

    def test_manual_edits_are_preserved(self) -> None:
        edited = HEADER + make_hunk(entry_text(*OLD, zh("by hand")), entry_text(*NEW)) + entry_text(address=GADGET)
        conflict = parse(edited)
        ours, theirs = (HEADER + entry_text(*hashes) for hashes in (OLD, NEW))
        restored = apply_index_stages(conflict, ours.encode(), theirs.encode(), second_reader=SECOND_READER)
        assert restored.sides[0] == conflict.sides[0]
        assert restored.sides[1] == conflict.sides[1]

    def test_incomplete_or_invalid_stage_is_ignored(self) -> None:
        conflict = parse(HEADER + make_hunk(entry_text(*OLD), entry_text(*NEW) + entry_text(*NEW)))
        bare = (HEADER + entry_text(address=GADGET)).encode()
        assert apply_index_stages(conflict, bare, bare, second_reader=SECOND_READER) == conflict
        assert apply_index_stages(conflict, b"no lock file", bare, second_reader=SECOND_READER) is conflict


def parse_entries(*texts: str) -> list[LockedProvider]:
    return [parse(HEADER + text + text).sides[0].lock_file.providers[0] for text in texts]


def resolve(text: str, *blocks: str) -> str:
    return render_resolved_lock_file(parse(text), parse_entries(*blocks), SECOND_READER).decode()


class TestResolvedText:
    def test_canonical_format_is_preserved(self) -> None:
        text = HEADER + make_hunk(entry_text(*OLD), entry_text(*NEW)) + entry_text(address=ZETA)
        added = entry_text(*NEW, address=GADGET)
        both = entry_text(*OLD, *NEW)
        assert resolve(text, both, entry_text(address=ZETA), added) == HEADER + added + both + entry_text(address=ZETA)

    def test_duplicate_canonical_blocks_are_merged(self) -> None:
        text = HEADER + entry_text(*OLD) + entry_text(*NEW)
        assert resolve(text, entry_text(*OLD, *NEW)) == HEADER + entry_text(*OLD, *NEW)

    def test_noncanonical_surrounding_text_is_preserved(self) -> None:
        custom = '# mine\nmodule "x" {\n}\n'
        text = HEADER + custom + make_hunk(entry_text(*OLD), entry_text(*NEW)) + "# end\n" + entry_text(address=ZETA)
        both = entry_text(*OLD, *NEW)
        output = resolve(text, both, entry_text(address=ZETA), entry_text(address=GADGET))
        assert output == HEADER + custom + both + "# end\n" + entry_text(address=ZETA) + entry_text(address=GADGET)

    def test_crlf_is_preserved(self) -> None:
        text = (HEADER + make_hunk(entry_text(*OLD), entry_text(*NEW))).replace("\n", "\r\n")
        both = entry_text(*OLD, *NEW)
        assert resolve(text, both) == (HEADER + both).replace("\n", "\r\n")

    def test_duplicate_and_dropped_blocks_are_removed(self) -> None:
        text = "# mine\n" + entry_text(*OLD) + "# between\n" + entry_text(*NEW) + entry_text(address=ZETA) + "# end"
        output = resolve(text, entry_text(*OLD, *NEW))
        assert output == "# mine\n" + entry_text(*OLD, *NEW) + "# between\n" + "# end"

    def test_removing_inline_block_keeps_rest_of_line(self) -> None:
        block = f'provider "{ADDRESS}" {{ version = "1.2.3" }}'
        text = f"{block}\n/* kept */ {block} # said\n"
        output = resolve(text, entry_text(*OLD))
        assert output == entry_text(*OLD).strip("\n") + "\n/* kept */  # said\n"
        assert resolve(f"{block}\n{block}", entry_text(*OLD)) == entry_text(*OLD).strip("\n") + "\n"

    def test_matching_first_block_is_not_reformatted(self) -> None:
        misaligned = entry_text(*OLD).replace("  version = ", "  version   =   ").replace("zh", "zh", 1)
        text = "# mine\n" + misaligned + entry_text(*NEW)
        assert resolve(text, entry_text(*OLD)) == "# mine\n" + misaligned

    def test_incorrect_resolution_is_rejected(self) -> None:
        conflict = parse(HEADER + make_hunk(entry_text(*OLD), entry_text(*NEW)))
        (entry,) = parse_entries(entry_text(*OLD))
        twice = replace(entry, hashes=(*entry.hashes, *entry.hashes))
        with pytest.raises(LockFileEditError, match="did not produce"):
            render_resolved_lock_file(conflict, [twice], SECOND_READER)
        bad = replace(entry, constraints="not a constraint")
        with pytest.raises(LockFileEditError, match="cannot be resolved safely"):
            render_resolved_lock_file(conflict, [bad], SECOND_READER)
