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


@pytest.mark.parametrize("state", ['key = "shop/new"', 'key = "blog/new"\nbucket = "eu"', 'key = "blog/test"'])
def test_twin_with_another_state_is_a_new_root(state: str) -> None:
    old, twin = (root(name, *"abc", backend=f'key = "blog/{name}"') for name in ("old", "uat"))
    new = root("new", *"abc", backend=state)
    assert not moves(new, old, twin)
    assert moves(new, old)


@pytest.mark.parametrize(
    ("old", "old_key", "new", "new_key"),
    [
        ("stage", "stage/terraform.tfstate", "staging", "staging/terraform.tfstate"),
        ("envs/prod", "shopProd", "envs/Production", "shopProduction"),
        ("stage/app", "stage-app", "pre-prod/app", "pre_prod-app"),
        ("live/app", "live/app", "live/eu/app", "live/eu/app"),
    ],
)
def test_twin_that_is_renamed_with_its_state_key_has_moved(old: str, old_key: str, new: str, new_key: str) -> None:
    def twin(directory: str, key: str) -> RootContent:
        return root(directory, *"abc", backend=f'bucket = "stage-and-prod"\nkey = "{key}"')

    assert moves(twin(new, new_key), twin(old, old_key), twin("uat/app", "uat"))


def test_state_keys_that_follow_the_names_do_not_match_unrelated_roots() -> None:
    assert not moves(root("dns", *"ab", backend='key = "dns"'), root("vpc", *"cd", backend='key = "vpc"'))


def test_copy_with_its_lock_file_is_new_although_the_state_keys_follow_the_names() -> None:
    new, twin = (root(name, *"abc", backend=f'key = "{name}"', lock_file="1") for name in ("new", "uat"))
    assert not moves(new, root("old", *"abc", backend='key = "old"', lock_file="2"), twin)


def test_twins_that_are_renamed_together_are_told_apart_by_their_states() -> None:
    def twin(name: str, account: int) -> RootContent:
        return root(name, *"abc", backend=f'bucket = "account-{account}"\nkey = "{name}"')

    added, deleted = [twin("live", 2), twin("test", 1)], [twin("dev", 1), twin("prod", 2)]
    assert match_moved_roots(added, deleted, []) == {"live": "prod", "test": "dev"}


def test_length_of_a_name_in_the_configuration_does_not_decide() -> None:
    new, old, twin = (root(name, *"abc", name) for name in ("stage", "staging", "prod"))
    assert moves(new, old, twin)


@pytest.mark.parametrize(
    ("old", "new", "is_move"),
    [
        ("../../modules//app", "../../../modules//app", True),
        ("./modules/app", "../modules/app", True),
        ("${get_terragrunt_dir()}/..//app", "${get_terragrunt_dir()}/../..//app", True),
        ("../../modules//app", "../../../modules//db", False),
    ],
)
def test_relative_prefixes_are_ignored(old: str, new: str, is_move: bool) -> None:
    def unit(directory: str, source: str) -> RootContent:
        return RootContent.parse(directory, [f'terraform {{\n  source = "{source}"\n}}\n'.encode()], "")

    assert moves(unit("new", new), unit("old", old)) is is_move


@pytest.mark.parametrize("block", ['backend "s3"', "cloud", "remote_state"])
def test_backend_lines_are_not_content(block: str) -> None:
    def small(directory: str, owner: str, module: str) -> RootContent:
        backend = f'{block} {{\n  config = {{\n  }}\n  role = "{owner}-terraform-state-access"\n}}\n'
        return RootContent.parse(directory, [f'{backend}source = "{module}"\n'.encode()], "")

    assert not moves(small("new", "acme", "dns"), small("old", "acme", "vpc"))
    assert moves(small("new", "other", "vpc"), small("old", "acme", "vpc"))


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


@pytest.mark.parametrize(
    ("old", "new", "module", "is_move"),
    [
        ("stage", "staging", "site", True),
        ("production", "prod", "site", True),
        ("billing", "search", "site", False),
        ("app1", "app10", "site", False),
        ("data", "datadog", "monitoring/dashboards", False),
    ],
)
def test_small_root_is_recognised_under_another_spelling(old: str, new: str, module: str, is_move: bool) -> None:
    def call(name: str, source: str) -> RootContent:
        text = f'module "{source}" {{\nsource = "{source}"\nenvironment = "{name}"\ndomain = "{name}.example.test"\n}}'
        return RootContent.parse(name, [text.encode()], "")

    assert moves(call(new, module), call(old, "site")) is is_move
