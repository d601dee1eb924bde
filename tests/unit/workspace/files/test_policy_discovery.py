"""Finding a lock file's policy, and whether the change under review can modify it."""

import os
from pathlib import Path

import pytest

from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values.errors import InputError, PolicyError
from lockwarden.core.workspace.files.disk_tree import DiskTree
from lockwarden.core.workspace.files.policy_files import (
    POLICY_VARIABLE,
    FoundPolicies,
    find_policies,
    get_explicit_policy,
    load_policy,
    select_policies,
)
from lockwarden.core.workspace.files.rule_files import RuleFile

RULES = b'require {\n  providers = ["*/*/*"]\n  signed = true\n}\n'


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """Create a repository with a lock file in `infra/live`."""
    directory = tmp_path / "repository" / "infra" / "live"
    directory.mkdir(parents=True)
    (directory / ".terraform.lock.hcl").touch()
    return tmp_path / "repository"


def find(
    root: Path, *, option: str | None = None, variable: str | None = None, in_repository: bool = True
) -> RuleFile | None:
    explicit = get_explicit_policy(option, {} if variable is None else {POLICY_VARIABLE: variable}, root / "infra")
    tree = DiskTree(root if in_repository else None)
    return select_policies(tree, root / "infra" / "live" / ".terraform.lock.hcl", explicit).require_nearest()


def write_policy(directory: Path, data: bytes = RULES) -> Path:
    path = directory / POLICY_FILE_NAME
    path.write_bytes(data)
    return path


def test_no_policy_file(root: Path) -> None:
    assert find(root) is None


@pytest.mark.parametrize("directory", ["infra/live", "infra", "."])
def test_search_ascends_to_repository_root(root: Path, directory: str) -> None:
    path = write_policy(root / directory)
    policy_file = find(root)
    assert policy_file is not None
    assert (policy_file.path, policy_file.data) == (path, RULES)
    assert policy_file.name == str(Path(directory) / POLICY_FILE_NAME)
    assert policy_file.untrusted


def test_nearest_policy_wins(root: Path) -> None:
    write_policy(root)
    nearest = write_policy(root / "infra")
    policy_file = find(root)
    assert policy_file is not None
    assert policy_file.path == nearest


def test_policy_above_repository_root_is_ignored(root: Path) -> None:
    write_policy(root.parent)
    assert find(root) is None


def test_search_outside_repository_ascends_all_parents(root: Path) -> None:
    above = write_policy(root.parent)
    policy_file = find(root, in_repository=False)
    assert policy_file is not None
    assert (policy_file.path, policy_file.name, policy_file.untrusted) == (above, str(above), True)
    path = write_policy(root / "infra" / "live")
    policy_file = find(root, in_repository=False)
    assert policy_file is not None
    assert (policy_file.path, policy_file.name, policy_file.untrusted) == (path, POLICY_FILE_NAME, True)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away, so another owner was NOT tested")
def test_other_users_policy_is_skipped_outside_repository(root: Path) -> None:
    theirs = write_policy(root / "infra", b"# theirs\n")
    os.chown(theirs, 12345, 12345)
    lock_file = root / "infra" / "live" / ".terraform.lock.hcl"
    assert find_policies(DiskTree(None), str(lock_file)) == FoundPolicies(skipped=(theirs,))
    own = write_policy(root)
    result = find_policies(DiskTree(None), str(lock_file))
    assert result.nearest is not None
    assert (result.nearest.path, result.skipped) == (own, (theirs,))
    inside = find_policies(DiskTree(root), str(lock_file))
    assert inside.nearest is not None
    assert inside.nearest.path == theirs, "within a repository git has looked at who it belongs to"


def test_symlinked_directory_prefers_policy_at_target(tmp_path: Path, root: Path) -> None:
    target = tmp_path / "elsewhere" / "deep"
    target.mkdir(parents=True)
    write_policy(tmp_path / "elsewhere")
    (root / "link").symlink_to(target)
    lock_file = root / "link" / ".terraform.lock.hcl"
    assert find_policies(DiskTree(root), str(lock_file)).nearest is None
    root_policy = write_policy(root)
    policy_file = find_policies(DiskTree(root), str(lock_file)).nearest
    assert policy_file is not None
    assert policy_file.path == root_policy
    write_policy(target)
    policy_file = find_policies(DiskTree(root), str(lock_file)).nearest
    assert policy_file is not None
    assert policy_file.path == target / POLICY_FILE_NAME


def test_precedence_is_option_variable_discovery(tmp_path: Path, root: Path) -> None:
    write_policy(root)
    for name in ("option.hcl", "variable.hcl"):
        (tmp_path / name).write_bytes(RULES)
    option, variable = str(tmp_path / "option.hcl"), str(tmp_path / "variable.hcl")
    by_option = find(root, option=option, variable=variable)
    assert by_option is not None
    assert (by_option.name, by_option.untrusted) == (option, False)
    assert get_explicit_policy(option, {POLICY_VARIABLE: variable}, root).chosen_by == "--policy"
    by_variable = find(root, variable=variable)
    assert by_variable is not None
    assert (by_variable.name, by_variable.untrusted) == (variable, False)
    assert get_explicit_policy(None, {POLICY_VARIABLE: variable}, root).chosen_by == "LOCKWARDEN_POLICY"


def test_relative_path_uses_working_directory(root: Path) -> None:
    path = write_policy(root / "infra")
    policy_file = find(root, option=POLICY_FILE_NAME)
    assert policy_file is not None
    assert (policy_file.path, policy_file.name) == (path, POLICY_FILE_NAME)


class TestUntrustedPolicy:
    """A policy that the change can modify or redirect is untrusted, even if it was selected explicitly."""

    def test_explicit_policy_in_repository_is_untrusted(self, root: Path) -> None:
        policy_file = find(root, option=str(write_policy(root)))
        assert policy_file is not None
        assert policy_file.untrusted

    def test_symlink_into_the_repository_is_rejected(self, tmp_path: Path, root: Path) -> None:
        (tmp_path / "link.hcl").symlink_to(write_policy(root))
        with pytest.raises(PolicyError, match="symlink"):
            find(root, option=str(tmp_path / "link.hcl"))

    def test_symlink_in_repository_is_rejected(self, tmp_path: Path, root: Path) -> None:
        (root / "link.hcl").symlink_to(write_policy(tmp_path))
        with pytest.raises(PolicyError, match="symlink"):
            find(root, option=str(root / "link.hcl"))

    def test_symlink_outside_repository_is_followed(self, tmp_path: Path, root: Path) -> None:
        (tmp_path / "link.hcl").symlink_to(write_policy(tmp_path))
        policy_file = find(root, option=str(tmp_path / "link.hcl"))
        assert policy_file is not None
        assert not policy_file.untrusted

    def test_path_through_symlinked_directory_is_untrusted(self, tmp_path: Path, root: Path) -> None:
        (tmp_path / "elsewhere").mkdir()
        write_policy(tmp_path / "elsewhere")
        (root / "conf").symlink_to(tmp_path / "elsewhere")
        for text in (f"../conf/{POLICY_FILE_NAME}", str(root / "conf" / POLICY_FILE_NAME)):
            policy_file = find(root, option=text)
            assert policy_file is not None
            assert policy_file.untrusted

    def test_path_through_repository_subdirectory_is_untrusted(self, tmp_path: Path, root: Path) -> None:
        outside = write_policy(tmp_path)
        through = find(root, option=f"{root}/infra/../../{outside.name}")
        assert through is not None
        assert through.untrusted
        from_root = find(root, option=f"{root}/../{outside.name}")
        assert from_root is not None
        assert not from_root.untrusted

    def test_explicit_policy_without_repository_is_trusted(self, root: Path) -> None:
        policy_file = find(root, option=str(write_policy(root)), in_repository=False)
        assert policy_file is not None
        assert not policy_file.untrusted


class TestInvalidPolicyFile:
    @pytest.mark.parametrize("by", ["option", "variable"])
    def test_missing_explicit_policy_is_an_error(self, root: Path, by: str) -> None:
        write_policy(root)
        with pytest.raises(PolicyError, match=r"none\.hcl: .* does not exist") as caught:
            find(root, **{by: "none.hcl"})  # type: ignore[arg-type]
        assert ("--policy" if by == "option" else "LOCKWARDEN_POLICY") in caught.value.message

    @pytest.mark.parametrize("text", ["", " ", "a\0b"])
    @pytest.mark.parametrize("by", ["option", "variable"])
    def test_invalid_path_does_not_fall_back_to_discovery(self, root: Path, by: str, text: str) -> None:
        write_policy(root)
        with pytest.raises(InputError, match="not a valid path"):
            find(root, **{by: text})  # type: ignore[arg-type]

    def test_directory_is_rejected(self, root: Path) -> None:
        (root / POLICY_FILE_NAME).mkdir()
        with pytest.raises(PolicyError, match="directory") as caught:
            find(root)
        assert caught.value.path == POLICY_FILE_NAME

    def test_fifo_is_rejected_without_blocking(self, root: Path) -> None:
        os.mkfifo(root / POLICY_FILE_NAME)
        with pytest.raises(PolicyError, match="not a regular file"):
            find(root)

    @pytest.mark.parametrize(
        "target", ["/etc/passwd", "nowhere", POLICY_FILE_NAME], ids=["outside", "nowhere", "circle"]
    )
    def test_symlink_is_rejected(self, root: Path, target: str) -> None:
        (root / "infra" / POLICY_FILE_NAME).symlink_to(target)
        with pytest.raises(PolicyError, match="symlink") as caught:
            find(root)
        assert caught.value.path == f"infra/{POLICY_FILE_NAME}"

    def test_symlink_loop_is_rejected(self, tmp_path: Path, root: Path) -> None:
        (tmp_path / "circle").symlink_to("circle")
        with pytest.raises(PolicyError, match="symlink"):
            find(root, option=str(tmp_path / "circle"))

    @pytest.mark.usefixtures("file_permissions")
    def test_unreadable_policy_is_an_error(self, root: Path) -> None:
        write_policy(root).chmod(0)
        with pytest.raises(PolicyError, match="Permission denied"):
            find(root)

    def test_oversized_file_is_rejected(self, root: Path) -> None:
        write_policy(root, b"#" * (2 * 1024 * 1024))
        policy_file = find(root)
        assert policy_file is not None
        with pytest.raises(PolicyError, match="larger than the limit"):
            load_policy(policy_file)


def test_mirror_path_is_relative_to_policy_file(root: Path) -> None:
    write_policy(root / "infra", b'mirror "./mirror" {\n  trusted = true\n  providers = ["*/*/*"]\n}\n')
    policy_file = find(root)
    assert policy_file is not None
    policy = load_policy(policy_file)
    assert policy.mirrors[0].location == str(root / "infra" / "mirror")
    assert str(policy.mirrors[0].rule) == "infra/.lockwarden.hcl line 1"
