"""Reading and updating the module lock, and comparing installed modules with it."""

from datetime import UTC, datetime

import pytest
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.modules.model.module_lock import (
    MAX_BYTES,
    LockedModule,
    ModuleLock,
    compare_with_lock_entry,
    read_module_lock,
    update_module_lock,
)
from lockwarden.core.values.errors import ModuleLockError, OwnFileEditError

AT = datetime(2026, 11, 28, 5, tzinfo=UTC)
EMPTY = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
OTHER = "ab" * 32
ENTRY = LockedModule(
    source="github.com/acme/vpc?ref=v1",
    revision="0" * 40,
    files=((".hidden/x", EMPTY), ("a/.x", EMPTY), ("main.tf", EMPTY)),
    by="Ada <ada@example.test>",
    at=AT,
)
PLAIN = {"main.tf": EMPTY}
WITH_DOTFILES = {".hidden/x": EMPTY, "a/.x": EMPTY, "main.tf": EMPTY}


def test_module_lock_round_trips() -> None:
    escaped = LockedModule(
        source='a"${b}\n', version="~> 1", files=(("ü ${x}\t", OTHER),), by="x", at=AT.replace(microsecond=3)
    )
    data = update_module_lock(ModuleLock(), [ENTRY, escaped])
    lock = read_module_lock(data)
    assert data.startswith(b"# This file records")
    assert [(module.source, module.version, module.files) for module in lock.modules] == [
        (module.source, module.version, module.files) for module in (ENTRY, escaped)
    ]
    entry = lock.get_entry(ENTRY.source, "")
    assert entry is not None
    assert (entry.revision, entry.by, entry.at, entry.line) == (ENTRY.revision, ENTRY.by, AT, 5)
    assert lock.get_entry(ENTRY.source, "1") is None
    extended = update_module_lock(lock, [LockedModule(source="b", revision="sha256:" + OTHER, by="x", at=AT)])
    assert extended.startswith(data)
    assert len(read_module_lock(extended).modules) == 3


def test_line_limit() -> None:
    assert read_module_lock(b"\n" * 1_000_000).modules == ()
    with pytest.raises(ModuleLockError):
        read_module_lock(b"\n" * 1_000_001)


def test_entry_h1_is_directory_hash() -> None:
    module = LockedModule(source="s", files=(("main.tf", EMPTY),), by="x", at=AT)
    # printf '%s  main.tf\n' e3b0…b855 | sha256sum | xxd -r -p | base64
    assert module.h1 == "h1:pJD3aUk3bGbSs6MiKa2SE8/BRpB8ivYT3qnv2XDZ2GU="


GOOD = update_module_lock(ModuleLock(), [ENTRY]).decode()


@table(
    ("before", "after", "message"),
    [
        (ENTRY.h1, "h1:x", "`h1` hash does not match"),
        (f"{EMPTY}  main.tf", f"{OTHER}  main.tf", "`h1` hash does not match"),
        (f"{EMPTY}  main.tf", "main.tf", "invalid file entry"),
        (f"{EMPTY}  main.tf", f"{EMPTY}  a\\nb", "invalid file entry"),
        ("0" * 40, "v1", "is neither a commit nor a digest"),
        ("2026-11-28T05:00:00Z", "yesterday", "“yesterday”"),
        ("  by ", "  boy ", "“boy”"),
        ("  at ", "  by ", "already set"),
        ('module "', 'modul "', "“modul”"),
        (GOOD, GOOD + GOOD, "duplicate"),
        (GOOD, "x" * (MAX_BYTES + 1), "larger than the limit"),
        (GOOD, "x {}\n" * 200, "stopped after"),
        (GOOD, 'module "m" {\n}\n', "required argument “by”"),
    ],
)
def test_invalid_module_lock_is_rejected(before: str, after: str, message: str) -> None:
    assert before in GOOD
    with pytest.raises(ModuleLockError) as caught:
        read_module_lock(GOOD.replace(before, after, 1).encode())
    assert any(message in diagnostic.message for diagnostic in caught.value.diagnostics), caught.value.diagnostics


def test_entries_that_do_not_round_trip_are_rejected() -> None:
    with pytest.raises(OwnFileEditError, match="duplicate"):
        update_module_lock(ModuleLock(), [ENTRY, ENTRY])
    with pytest.raises(OwnFileEditError, match="expected entries"):
        update_module_lock(ModuleLock(), [LockedModule(source="s", by="a\udcffb", at=AT)])


def test_tree_differences_are_listed() -> None:
    assert compare_with_lock_entry(ENTRY, WITH_DOTFILES).differences == ()
    assert compare_with_lock_entry(ENTRY, PLAIN).differences == ()  # a second copy of a module has no dotfiles
    assert compare_with_lock_entry(ENTRY, {"main.tf": OTHER, "new.tf": EMPTY}).differences == (
        "new.tf was added",
        "main.tf was modified",
    )
    assert compare_with_lock_entry(ENTRY, {".hidden/x": OTHER, "main.tf": EMPTY}).differences == (
        "a/.x was removed",
        ".hidden/x was modified",
    )
    many = compare_with_lock_entry(ENTRY, {f"{index}.tf": EMPTY for index in range(9)}).differences
    assert (len(many), many[-1]) == (6, "and 5 more")


@pytest.mark.parametrize(
    ("tree", "is_edited"),
    [
        (WITH_DOTFILES, False),
        (PLAIN, False),
        ({**PLAIN, "function.zip": OTHER}, False),
        ({"main.tf": OTHER, "function.zip": OTHER}, True),
        ({"function.zip": OTHER}, True),
        ({**PLAIN, "main_override.tf": OTHER}, True),
        ({**PLAIN, "modules/inner/backdoor.tofu": OTHER}, True),
        ({**PLAIN, "backdoor.tf.json": OTHER}, True),
        ({**PLAIN, "backdoor.tofu.json": OTHER}, True),
        ({**PLAIN, "builds/plan.json": OTHER, "main.tf.zip": OTHER, "main.tftest.hcl": OTHER}, False),
        ({**WITH_DOTFILES, "main.tf": OTHER}, True),
    ],
)
def test_added_file_is_an_edit_only_if_it_is_configuration(tree: dict[str, str], is_edited: bool) -> None:
    assert compare_with_lock_entry(ENTRY, tree).has_edited_files is is_edited


def test_uncomparable_tree_is_unchecked() -> None:
    assert compare_with_lock_entry(None, PLAIN).entry is None
    assert compare_with_lock_entry(ENTRY, None) == compare_with_lock_entry(ENTRY, PLAIN)
    assert compare_with_lock_entry(ENTRY, "it is damaged").unchecked_reason == "it is damaged"
    no_files = LockedModule(source="s", revision="0" * 40, by="x", at=AT)
    assert "only a revision" in compare_with_lock_entry(no_files, PLAIN).unchecked_reason


@pytest.mark.parametrize("line_end", ["\n", "\r\n"], ids=["lf", "crlf"])
def test_update_replaces_existing_entry_in_place(line_end: str) -> None:
    at = datetime(2026, 11, 28, 5, tzinfo=UTC)
    entries = [LockedModule(source=source, revision="a" * 40, by="Ada", at=at) for source in ("x", "y", "z")]
    text = update_module_lock(ModuleLock(), entries).decode().replace('module "y"', '# why\nmodule "y"') + "# end\n"
    before = read_module_lock(text.replace("\n", line_end).encode())
    after = update_module_lock(before, [replace(entries[1], revision="b" * 40), replace(entries[2], source="w")])
    pieces = text.split("a" * 40)
    expected = ("a" * 40).join([pieces[0], pieces[1] + "b" * 40 + pieces[2], pieces[3]])
    assert after.decode().startswith(expected.replace("\n", line_end))
    assert [module.source for module in read_module_lock(after).modules] == ["x", "y", "z", "w"]


def test_block_with_ambiguous_end_is_not_replaced() -> None:
    lock = read_module_lock(b'module "x" {\n by = "Ada"\n at = "2026-11-28T05:00:00Z"\n}# end\n')
    with pytest.raises(OwnFileEditError, match="closing brace"):
        update_module_lock(lock, lock.modules)


@pytest.mark.parametrize("newline", [b"\n", b"\r\n"])
def test_conflict_is_one_diagnostic_at_its_marker_unless_it_is_in_a_comment(newline):
    conflict = b"\n<<<<<<< HEAD\n=======\n>>>>>>> main\n".replace(b"\n", newline)
    with pytest.raises(ModuleLockError) as error:
        read_module_lock(conflict)
    assert [(item.line, item.message) for item in error.value.diagnostics] == [(2, "unresolved merge conflict")]
    assert read_module_lock(b"/*" + conflict + b"*/").modules == ()


def test_byte_order_mark_stays_in_front_of_a_replaced_entry() -> None:
    text = 'module "x" {\n  by = "Ada"\n  at = "2026-11-28T05:00:00Z"\n}\n'
    lock = read_module_lock(text.encode("utf-8-sig"))
    assert update_module_lock(lock, [replace(lock.modules[0], by="Bob")]) == text.replace("Ada", "Bob").encode(
        "utf-8-sig"
    )
