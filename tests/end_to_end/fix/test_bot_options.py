"""`fix --changed-only` and `--prune`, which limit a bot's commit to what its bump needs."""

import shutil

import pytest
from builders.versioned_releases import LOCK_FILE, render_configuration, render_header
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.fix_project import REMOTE_MODULE, Project, list_codes, render_rule, require_widget
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

BACKEND = 'terraform {\n  backend "local" {}\n}\n'
GENERATE = """
generate "versions" {
  path      = "versions.tf"
  if_exists = "overwrite"
  contents  = file("../shared/versions.tmpl")
}
"""
COMMENT = "# Edited.\n"


@pytest.fixture
def repository(project: Project) -> Project:
    """A plain `fix -r` would change every root, because each locks a version that it does not allow."""
    shutil.rmtree(project.directory)
    stale = project.render("old")
    project.write(
        {
            ".gitignore": "*override.tf\n",
            "plain/main.tf": BACKEND + require_widget(">= 1.1"),
            "plain/outputs.tf": "",
            f"plain/{LOCK_FILE}": stale,
            "caller/main.tf": BACKEND + render_call("../modules/net"),
            f"caller/{LOCK_FILE}": stale,
            "linked/main.tf": BACKEND,
            f"linked/{LOCK_FILE}": stale,
            "unlocked/main.tf": BACKEND + render_call("../modules/net"),
            "modules/net/main.tf": require_widget(">= 1.1"),
            "unit/terragrunt.hcl": GENERATE,
            f"unit/{LOCK_FILE}": stale,
            "shared/versions.tmpl": require_widget(">= 1.1"),
            "shared/versions.tf": require_widget(">= 1.1"),
        }
    )
    (project.directory / "linked/versions.tf").symlink_to("../shared/versions.tf")
    project.commit()
    return project


def list_fixed_roots(project: Project, *arguments: str) -> set[str]:
    def read_lock_files() -> set[tuple[str, str]]:
        return {(path.parent.name, path.read_text()) for path in project.directory.glob(f"*/{LOCK_FILE}")}

    before = read_lock_files()
    project.run("fix", "-r", "--changed-only", *arguments)
    return {root for root, _ in read_lock_files() - before}


def append(project: Project, name: str, text: str = COMMENT) -> None:
    with (project.directory / name).open("a") as file:
        file.write(text)


@pytest.mark.parametrize(
    ("edited", "expected"),
    [
        (["plain/README.md", f"modules/net/{LOCK_FILE}"], set()),
        (["plain/override.tf"], {"plain"}),
        (["plain/main.tf"], {"plain"}),
        (["plain/new.tf", "unlocked/main.tf"], {"plain", "unlocked"}),
        ([f"caller/{LOCK_FILE}"], {"caller"}),
        (["modules/net/main.tf"], {"caller"}),
        (["shared/versions.tf"], {"linked"}),
        (["shared/versions.tmpl"], {"unit"}),
    ],
)
def test_only_affected_roots_are_repaired(repository: Project, edited: list[str], expected: set[str]) -> None:
    for name in edited:
        append(repository, name)
    assert list_fixed_roots(repository) == expected


def test_deleted_file_is_a_change_but_converted_line_endings_are_not(repository: Project) -> None:
    (repository.directory / "plain/outputs.tf").unlink()
    (repository.directory / "caller" / LOCK_FILE).unlink()
    (repository.directory / "linked/main.tf").write_text(BACKEND, newline="\r\n")
    assert list_fixed_roots(repository) == {"plain", "caller"}


def test_broken_module_or_symlink_is_a_change(repository: Project) -> None:
    shutil.rmtree(repository.directory / "modules")
    (repository.directory / "shared/versions.tf").unlink()
    assert "skipped 3 roots" in repository.run("fix", "-r", "--changed-only", expected=3).err
    repository.commit()
    assert "skipped 5 roots" in repository.run("fix", "-r", "--changed-only").err


def test_base_is_the_merge_base(repository: Project) -> None:
    git(repository.directory, "branch", "target")
    git(repository.directory, "switch", "target")
    append(repository, "caller/main.tf")
    repository.commit()
    git(repository.directory, "switch", "-")
    append(repository, "plain/main.tf")
    repository.commit()
    assert list_fixed_roots(repository) == set()
    assert list_fixed_roots(repository, "--base=target") == {"plain"}


def test_findings_of_unaffected_roots_do_not_fail_the_run(repository: Project) -> None:
    repository.write({".lockwarden.hcl": render_rule("require", "lock_file = true"), f"plain/{LOCK_FILE}": "{"})
    repository.commit()
    assert "skipped 5 roots" in repository.run("fix", "-r", "--changed-only").err


def test_modules_are_downloaded_only_for_affected_roots(repository: Project) -> None:
    append(repository, "plain/main.tf", REMOTE_MODULE)
    repository.write({"second/terragrunt.hcl": GENERATE, f"second/{LOCK_FILE}": repository.render("old")})
    repository.commit()
    assert list_fixed_roots(repository, "--fetch-modules") == set()
    append(repository, "plain/main.tf")
    append(repository, "caller/main.tf")
    output = repository.run("fix", "-r", "--changed-only", "--fetch-modules", expected=3).out
    assert "1 upgraded, 1 incomplete" in output


def test_unusable_base_or_path_is_an_error(repository: Project) -> None:
    repository.run("fix", "-r", "--changed-only", "--base=missing", expected=2)
    repository.run("fix", "--changed-only", "missing", expected=2)
    shutil.rmtree(repository.directory / ".git")
    repository.run("fix", "-r", "--changed-only", expected=2)


def test_everything_is_new_before_the_first_commit(project: Project) -> None:
    git(project.directory, "init")
    project.require("1.1.0")
    project.assert_fixed(project.render("new", constraints="1.1.0"), "--changed-only")


class TestPrune:
    @pytest.fixture(autouse=True)
    def _lock_an_unused_provider(self, project: Project) -> None:
        project.publish("old", "old gadget", "old for tofu")
        project.lock_file.write_text(project.render("old gadget") + project.render("old").removeprefix(render_header()))

    def test_unused_entry_is_removed_on_request(self, project: Project) -> None:
        assert list_codes(project.assert_unchanged(expected=0)) == ["provider-not-required"]
        project.publish("old")  # The registry need not have the provider any more.
        assert list_codes(project.assert_fixed(project.render("old"), "--prune")) == []

    def test_summary_names_the_removed_provider(self, project: Project) -> None:
        project.write({"a/main.tf": require_widget(), f"a/{LOCK_FILE}": project.lock_file.read_text()})
        output = project.run("fix", "-r", "--prune").out
        assert output.count("acme/gadget  1.0.0 (removed)") == 1
        assert output.count("acme/gadget: the state") == 1

    def test_provider_of_a_removed_block_is_kept(self, project: Project) -> None:
        project.require("", "removed {\n  from = gadget_item.a\n}\n")
        assert "`removed` block at main.tf:" in project.assert_unchanged("--prune", expected=0)
        project.require("", "removed {\n  from = widget_item.a\n}\n")
        assert "the state" in project.assert_fixed(project.render("old"), "--prune")

    def test_partly_read_root_keeps_its_entries(self, project: Project) -> None:
        project.require("", REMOTE_MODULE)
        project.assert_unchanged("--prune", expected=0)

    def test_new_provider_gets_the_platforms_of_the_one_that_it_replaces(self, project: Project) -> None:
        project.lock_file.write_text(project.render("old gadget"))
        project.assert_fixed(project.render("old"), "--prune", "--platform=auto")

    def test_entry_for_the_other_registry_stays_until_it_is_replaced(self, project: Project) -> None:
        project.write({"main.tf": render_configuration({"acme/widget": ""}), LOCK_FILE: project.render("old for tofu")})
        project.publish("old for tofu")
        project.assert_unchanged("--prune", "--client=terraform")
        project.publish("old", "old for tofu")
        project.assert_fixed(project.render("old"), "--prune", "--client=terraform")
