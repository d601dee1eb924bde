"""On a case-insensitive disk, as on macOS, the spelling of a path does not change a result."""

import unicodedata

import pytest
from end_to_end.support.repositories.fix_project import LOCK_FILE, Project, list_codes, render_rule, require_widget
from fakes.git_commands import git

FORBIDDING_POLICY = render_rule("require", 'namespaces = ["hashicorp"]')
VIOLATION = ["namespace-not-allowed"]


@pytest.fixture
def repository(project: Project) -> Project:
    """Two roots that violate their own committed policies."""
    if not (project.directory / "MAIN.TF").exists():
        pytest.skip("the temporary directory is case-sensitive")
    for root in ("envs/prod", "envs/zürich"):
        project.write(
            {
                f"{root}/main.tf": require_widget(),
                f"{root}/{LOCK_FILE}": f"{project.render('old')}# {root}\n",
                f"{root}/.lockwarden.hcl": FORBIDDING_POLICY,
            }
        )
    project.commit()
    return project


def check(project: Project, *arguments: str, directory: str = ".") -> str:
    folder = project.directory / directory
    return project.lockwarden.run("check", "--base=HEAD", "-v", *arguments, folder=folder, expected=1).out


def spell_in_upper_case(project: Project, name: str) -> str:
    """Return an absolute path in which the repository's own directory has another spelling too."""
    return str(project.directory.with_name(project.directory.name.upper()) / name.upper())


@pytest.mark.parametrize("options", [(), ("-r",)])
def test_argument_in_another_spelling(repository: Project, options: tuple[str, ...]) -> None:
    expected = check(repository, *options, "envs/prod")
    assert list_codes(expected) == VIOLATION
    assert check(repository, *options, "ENVS/Prod") == expected
    assert check(repository, *options, unicodedata.normalize("NFD", "envs/Zürich")) == check(
        repository, *options, "envs/zürich"
    )
    absolute = check(repository, *options, str(repository.directory / "envs/prod"))
    assert check(repository, *options, spell_in_upper_case(repository, "envs/prod")) == absolute


def test_working_directory_in_another_spelling(repository: Project) -> None:
    assert check(repository, directory="Envs/PROD") == check(repository, directory="envs/prod")


def test_directory_renamed_without_git(repository: Project) -> None:
    before = check(repository, "-r")
    (repository.directory / "envs/prod").rename(repository.directory / "envs/Prod")
    assert check(repository, "-r").replace("Prod", "prod") == before


def test_directory_renamed_in_git_keeps_the_policy_of_its_old_path(repository: Project) -> None:
    git(repository.directory, "mv", "envs/prod", "envs/renamed")
    git(repository.directory, "mv", "envs/renamed", "envs/Prod")
    git(repository.directory, "rm", "--force", "envs/Prod/.lockwarden.hcl")
    assert list_codes(check(repository, "envs/Prod")) == VIOLATION


def test_explicit_policy_in_another_spelling_is_read_from_the_base(repository: Project) -> None:
    repository.write({"envs/prod/.lockwarden.hcl": ""})
    policy = spell_in_upper_case(repository, "envs/prod/.lockwarden.hcl")
    assert list_codes(check(repository, "--policy", policy)) == VIOLATION
