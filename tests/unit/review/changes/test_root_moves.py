"""Which deleted root a new one succeeds."""

import pytest

from lockwarden.core.review.changes.root_moves import RootContent, match_moved_roots


def root(directory: str, *topics: str, backend: str = "", lock_file: str = "") -> RootContent:
    """Each topic adds the same amount of content."""
    content = "".join(f'resource "widget" "{topic}" {{\n  name = "{topic}"\n}}\n' for topic in topics)
    boilerplate = f'# Settings\nterraform {{\n  backend "s3" {{\n    {backend}\n  }}\n}}\nlocals {{\n}}\n'
    return RootContent.parse(directory, [boilerplate.encode(), content.encode(), b""], lock_file)


def moves(new: RootContent, old: RootContent, *kept: RootContent) -> bool:
    return match_moved_roots([new], [old], kept) == {new.directory: old.directory}


@pytest.mark.parametrize(
    ("new", "old", "is_move"),
    [("abc", "abc", True), ("abd", "abc", True), ("ad", "ab", False), ("a", "abc", False), ("abc", "a", False)],
)
def test_most_of_both_configurations_must_be_shared(new: str, old: str, is_move: bool) -> None:
    assert moves(root("new", *new), root("old", *old)) is is_move


def test_boilerplate_and_empty_files_are_no_evidence() -> None:
    assert not moves(root("new"), root("old"))


@pytest.mark.parametrize(
    ("new", "old", "is_move"),
    [
        ('key = "app"', 'key  = "app"', True),
        ('key = "app"', 'key = "db"', False),
        ('key = "app"\nbucket = "us"', 'key = "app"\nbucket = "eu"', False),
        ('bucket = "us"', 'bucket = "us"', False),
        ('key = "${path()}"', 'key = "${path()}"', False),
    ],
)
def test_state_address_alone_shows_a_move(new: str, old: str, is_move: bool) -> None:
    assert moves(root("new", *"abcd", backend=new), root("old", *"efgh", backend=old)) is is_move


def test_state_address_that_another_root_has_too_is_no_evidence() -> None:
    state = 'key = "terraform.tfstate"'
    assert not moves(
        root("new", *"ab", backend=state), root("old", *"cd", backend=state), root("x", "e", backend=state)
    )


def test_settings_after_the_backend_are_not_part_of_the_address() -> None:
    text = b'terraform {\n  backend "s3" {}\n}\nresource "widget" "a" {\n  name = "a"\n}\n'
    assert not RootContent.parse("new", [text], "").state


def test_copy_of_a_kept_root_is_the_better_explanation() -> None:
    assert not moves(root("new", *"abcd"), root("old", *"abce"), root("prod", *"abcd"))
    assert moves(root("new", *"abcd"), root("old", *"abcd"), root("prod", *"abce"))


def test_twin_of_a_kept_root_can_move() -> None:
    twin = root("prod", *"abc", lock_file="1")
    assert moves(root("new", *"abd"), root("old", *"abc"), twin)
    assert not moves(root("new", *"abc", lock_file="1"), root("old", *"abc", lock_file="2"), twin)
    assert moves(root("live/app", *"abc", lock_file="1"), root("envs/app", *"abc", lock_file="2"), twin)


def test_twin_with_another_state_is_a_new_root() -> None:
    new, old, twin = (root(name, *"abc", backend=f'key = "{name}"') for name in ("new", "old", "uat"))
    assert not moves(new, old, twin)
    assert moves(new, old)


def test_twin_that_gets_its_first_state_address_has_moved() -> None:
    assert moves(root("new", *"abc", backend='key = "new"'), root("old", *"abc"), root("uat", *"abc"))


def test_each_deleted_root_has_one_successor() -> None:
    added = [root("copy", *"abcd"), root("live/a", *"abce"), root("live/b", *"abce")]
    deleted = [root("envs/b", *"abce"), root("envs/a", *"abce")]
    assert match_moved_roots(added, deleted, []) == {"live/a": "envs/a", "live/b": "envs/b"}


def test_new_root_succeeds_only_the_closest_of_two_deleted_ones() -> None:
    deleted = [root("twin", *"abcd"), root("cousin", *"abce")]
    assert match_moved_roots([root("new", *"abcd")], deleted, []) == {"new": "twin"}


def test_unclosed_backend_block_still_shows_its_state() -> None:
    text = b'terraform {\n  backend "s3" {\n    key = "app"\n'
    assert moves(RootContent.parse("new", [text], ""), RootContent.parse("old", [text], ""))
