"""After conflict markers were committed, writers compare with the lock file's last readable version."""

import pytest
from builders.versioned_releases import DARWIN
from end_to_end.support.repositories.fix_project import Project, drop_zh, list_codes

pytestmark = pytest.mark.for_coverage


def commit_conflict(project: Project) -> None:
    project.lock_file.write_text(
        f"<<<<<<< HEAD\n{project.render('old')}=======\n{project.render('new')}>>>>>>> other\n"
    )
    project.commit()
    project.lock_file.unlink()


@pytest.fixture
def merged(project: Project) -> Project:
    project.commit()
    commit_conflict(project)
    return project


@pytest.mark.parametrize("options", [(), ("--base=HEAD",)])
def test_honest_release_is_locked_with_one_warning(merged: Project, options: tuple[str, ...]) -> None:
    merged.require("1.1.0")
    assert list_codes(merged.run("fix", *options).out) == ["base-unreadable"]
    assert merged.lock_file.read_text() == merged.render("new", constraints="1.1.0")


@pytest.mark.parametrize(("version", "published"), [("1.1.0", ("old", "new, other key")), ("1.0.0", ("all replaced",))])
def test_other_signer_or_replaced_package_is_refused(merged: Project, version: str, published: tuple[str, ...]) -> None:
    merged.publish(*published)
    merged.require(version)
    output = merged.run("fix", expected=1).out
    assert list_codes(output) == ["base-unreadable", "fix-refused"]
    assert not merged.lock_file.exists()


def test_other_root_does_not_get_a_replaced_package(merged: Project) -> None:
    merged.publish("all replaced")
    merged.write({"other/main.tf": (merged.directory / "main.tf").read_text()})
    assert list_codes(merged.run("fix", "--client=terraform", "other", expected=1).out) == ["fix-refused"]
    assert [path.name for path in (merged.directory / "other").iterdir()] == ["main.tf"]


def test_local_build_is_not_restored_from_the_conflict(merged: Project) -> None:
    merged.lock_file.write_text(drop_zh(merged.render("all replaced")))
    assert "git restore" not in merged.assert_unchanged()


def test_lock_warns_only_if_it_writes(merged: Project) -> None:
    merged.lock_file.write_text(merged.render("old", platforms=[DARWIN]))
    assert list_codes(merged.run("lock").out) == ["base-unreadable"]
    assert not list_codes(merged.run("lock").out)


def test_history_without_a_readable_version_still_warns(project: Project) -> None:
    commit_conflict(project)
    assert list_codes(project.run("fix", "--client=terraform").out) == ["base-unreadable"]


def test_constraints_that_fix_can_read_get_no_warning(project: Project) -> None:
    project.require(">= 1.0")
    project.lock_file.write_text(project.render("old", constraints=">=1.0"))
    project.commit()
    assert not list_codes(project.run("fix").out)


def test_readable_file_behind_a_symlink_is_still_compared(project: Project) -> None:
    project.lock_file.rename(project.directory / "shared.hcl")
    project.lock_file.symlink_to("shared.hcl")
    project.commit()
    project.lock_file.write_text("")
    project.publish("old", "new, other key")
    project.require("1.1.0")
    assert list_codes(project.assert_unchanged("--client=terraform")) == ["fix-refused", "provider-not-locked"]
