"""A root whose inputs are not all known is never reported as unaffected by a change to one of them."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.remote_modules import MODULE_HOST, build_module_site, render_call
from end_to_end.support.repositories.affected_roots import (
    AUTHOR,
    BACKEND,
    append,
    check,
    list_checked,
    render_unit,
    restore,
    start,
)
from end_to_end.support.repositories.fix_project import REMOTE_MODULE, Project, list_codes, require_widget
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

GENERATE = 'generate "a" {\n  path = "versions.tf"\n  if_exists = "overwrite"\n  contents = <<EOT\n%sEOT\n}\n'
UNCHECKED = ["module-change-unchecked"]


def render_pin(expression: str) -> str:
    return GENERATE % require_widget(f"${{{expression}}}")


def list_warned(project: Project, names) -> set[str]:
    """Edit one file at a time, and return those whose edit gets the warning."""
    warned = set()
    for name in names:
        append(project, name)
        if UNCHECKED[0] in list_codes(check(project, "--affected-only").out):
            warned.add(name)
        restore(project)
    return warned


def test_computed_source_may_be_any_module(project: Project) -> None:
    unit = render_unit('format("%s/modules//%s", get_repo_root(), "a")')
    start(project, {"app/terragrunt.hcl": unit, "app/own.tf": "", "modules/a/main.tf": require_widget()})
    quiet = ("README.md", "modules/a/README.md", f"plain/{LOCK_FILE}", "data.yaml", "app/own.tf", "app/terragrunt.hcl")
    assert list_warned(project, (*quiet, "modules/a/main.tf")) == {"modules/a/main.tf"}

    append(project, "README.md")
    append(project, f"plain/{LOCK_FILE}")
    assert list_checked(project) == {"plain"}

    (project.directory / "modules/a/main.tf").unlink()
    assert list_codes(check(project).out) == UNCHECKED
    assert list_codes(check(project, "--changed-only", "--fetch-modules", expected=3).out) == ["module-not-read"]
    assert list_codes(project.run("fix", "-r", "--changed-only", expected=3).out) == ["module-not-read"]

    # A changed `source` has its own warning.
    project.write({"app/terragrunt.hcl": unit.replace('"a"', '"b"')})
    report = check(project, "--affected-only", "--format", "json").report
    assert [problem["code"] for problem in report["lock_files"][0]["problems"]].count(UNCHECKED[0]) == 1


def test_computed_source_may_be_a_module_with_a_generated_file(project: Project) -> None:
    unit = render_unit('"../modules/${get_env("A")}"')
    start(project, {"app/terragrunt.hcl": unit, "modules/a/main.tf": "", "a.in": "", ".git/info/exclude": "*.out.tf"})
    for generated, expected in (("plain/a.out.tf", set()), ("modules/a/a.out.tf", {"a.in"})):
        project.write({generated: ""})
        append(project, "README.md")
        assert list_codes(check(project, "--affected-only").out) == []
        assert list_warned(project, ["a.in"]) == expected


def test_hook_checks_a_root_that_may_read_an_edited_file(project: Project) -> None:
    unit = render_pin('file("../pins/${get_env("A")}")')
    start(project, {"app/terragrunt.hcl": unit, "app/main.tf": "", "pins/dev": ""})
    for name, expected in (("README.md", []), ("pins/dev", UNCHECKED)):
        append(project, name)
        assert list_codes(project.check("--names-follow", "--base", "HEAD", "--", name).out) == expected


def test_partly_known_source_counts_its_modules_and_what_they_call(project: Project, tmp_path) -> None:
    files = {
        "app/terragrunt.hcl": render_unit('"../modules/${get_env("A")}"'),
        "modules/a/main.tf": render_call("../../common"),
        "common/main.tf": "",
        "linked/main.tf": "",
    }
    start(project, files)
    (project.directory / "modules/b").symlink_to("../linked")
    library = tmp_path / "library"
    git(tmp_path, "init", str(library))
    git(library, *AUTHOR, "commit", "--allow-empty", "-m", "First")
    git(project.directory, "-c", "protocol.file.allow=always", "submodule", "add", str(library), "modules/vendor")
    project.commit()
    expected = {"modules/a/main.tf", "common/main.tf", "linked/main.tf"}
    assert list_warned(project, (*expected, "plain/main.tf")) == expected

    git(project.directory / "modules/vendor", *AUTHOR, "commit", "--allow-empty", "-m", "Second")
    git(project.directory, "add", "modules/vendor")
    assert list_codes(check(project, "--affected-only").out) == UNCHECKED


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ('yamldecode(file("../pins/${get_env("A")}.yaml")).a', {"pins/dev.yaml"}),
        ('file(get_env("A"))', {"pins/dev.yaml", "VERSION", "env/a/terragrunt.hcl", "more/a.hcl"}),
        ('read_terragrunt_config("../env/${get_env("A")}/").locals.a', {"env/a/terragrunt.hcl"}),
        (
            'read_terragrunt_config("../more/${get_env("A")}.hcl").locals.a',
            {"pins/dev.yaml", "VERSION", "env/a/terragrunt.hcl", "more/a.hcl"},
        ),
    ],
)
def test_computed_path_may_be_any_data_file_that_fits(project: Project, expression: str, expected: set[str]) -> None:
    data = {
        "pins/dev.yaml": "",
        "VERSION": "",
        "env/a/terragrunt.hcl": "",
        "more/a.hcl": 'locals {\n  a = file("../VERSION")\n}\n',
    }
    start(project, {"app/terragrunt.hcl": render_pin(expression), "app/main.tf": "", **data})
    rules = (".lockwarden.hcl", ".lockwarden/approvals.hcl")
    quiet = ("README.md", "LICENSE", f"plain/{LOCK_FILE}", "app/terragrunt.hcl", *rules)
    assert list_warned(project, (*data, *quiet)) == expected


@pytest.mark.parametrize(
    "arguments",
    [
        'source = "acme/net/cloud"\n  version = trimspace(file("../pin.txt"))',
        'source = "git::https://example.test/a?ref=${trimspace(file("../pin.txt"))}"',
    ],
)
def test_file_that_a_module_call_reads_is_an_input(project: Project, arguments: str) -> None:
    start(project, {"app/main.tf": f'{BACKEND}module "a" {{\n  {arguments}\n}}\n', "pin.txt": "", "other.txt": ""})
    assert list_warned(project, ("pin.txt", "other.txt")) == {"pin.txt"}


def test_root_that_reads_an_ignored_file_is_always_checked(project: Project) -> None:
    roots = ("copied", "linked", "caller", "linked_caller", "link_target", "unit", "installed")
    files = {
        ".gitignore": "*.generated.*\n/alias\n**/.terraform/*\n*.log\n",
        "templates/versions.in": require_widget(),
        "modules/a/main.tf": "",
        "modules/b/main.tf": require_widget(),
        **{f"{root}/main.tf": BACKEND for root in roots},
        "caller/calls.tf": render_call("../modules/a"),
        "linked_caller/calls.tf": render_call("../alias"),
        "unit/terragrunt.hcl": 'include {\n  path = "../root.generated.hcl"\n}\n',
        "installed/calls.tf": REMOTE_MODULE,
    }
    start(project, files, roots)
    (project.directory / "link_target/versions.tf").symlink_to("../versions.generated.txt")
    project.commit()
    assert list_checked(project) == set()

    generated = ("copied/a.generated.tf", "modules/a/a.generated.tf", "versions.generated.txt")
    project.write(dict.fromkeys(generated, require_widget()))
    project.write({"root.generated.hcl": "", "plain/logs/a.log": "", "installed/.terraform/modules/modules.json": "{}"})
    (project.directory / "linked/a.generated.tf").symlink_to("../templates/versions.in")
    (project.directory / "alias").symlink_to("modules/b")
    assert list_checked(project) == set(roots) - {"installed"}

    project.write({"templates/versions.in": require_widget(">= 2.0")})
    assert "version-not-allowed" in list_codes(check(project, "--affected-only", expected=1).out)


def test_bump_of_a_package_is_checked_in_the_modules_that_are_called_from_it(project: Project, tmp_path) -> None:
    def render_root(version: str) -> str:
        library = render_call(f"https://{MODULE_HOST}/{version}.zip", name="_library")
        return BACKEND + library + render_call("./.terraform/modules/_library/net")

    start(project, {"app/main.tf": render_root("1.0.0")})
    versions = {version: {"net/main.tf": require_widget(version)} for version in ("1.0.0", "2.0.0")}
    project.publish("old", "newest", sites=[build_module_site(versions, tmp_path / "modules")])
    assert list_codes(check(project, "--fetch-modules").out) == []
    assert "`terraform get`" in project.lockwarden.run("modules", "app", folder=project.directory).err

    project.write({"app/main.tf": render_root("2.0.0")})
    assert list_codes(check(project, "--affected-only", "--no-modules").out) == UNCHECKED
    assert list_codes(check(project, "--affected-only", expected=1).out) == ["version-not-allowed"]


def test_report_counts_every_partly_read_root_and_names_the_option(project: Project) -> None:
    roots = ("a", "b", "c")
    include = 'include {\n  path = "../root.hcl"\n}\n'
    files = {f"{root}/{name}": text for root in roots for name, text in (("terragrunt.hcl", include), ("a.tf", ""))}
    start(project, {"root.hcl": GENERATE % '${get_env("A")}\n', **files}, roots[:2])
    (project.directory / "c" / LOCK_FILE).symlink_to(f"../b/{LOCK_FILE}")
    project.commit()
    assert check(project).out.count("partly read") == 1
    assert project.check("-r").out.count("cannot evaluate") == 1

    append(project, "root.hcl")
    for option, other in (("--affected-only", "--changed-only"), ("--changed-only", "--affected-only")):
        output = check(project, option).out
        assert "3 roots were only partly read" in output
        for report in (output, check(project, option, "--format", "junit").out):
            assert (option in report, other in report) == (True, False)


@pytest.mark.parametrize("command", [("lock",), ("fix",), ("upgrade", "--all")], ids=lambda words: words[0])
def test_verbose_report_does_not_advise_its_own_option(project: Project, command: tuple[str, ...]) -> None:
    start(project, {"app/vpc.tf": 'module "vpc" {\n  source = "s3::https://s3.example/vpc.zip"\n}\n'})
    for options in ((), ("-v",)):
        output = project.run(*command, "--dry-run", *options, "app").out
        assert "only partly read" in output
        assert ("`-v` says why" in output) is not bool(options)


def test_roots_that_stay_on_a_version_are_listed_completely_or_not_at_all(project: Project) -> None:
    def list_older(*options: str) -> list[str]:
        (upgrade,) = check(project, "--format", "json", *options).report["upgrades"]
        return [path for older in upgrade["older_versions"] for path in older["paths"]]

    start(project, {f"{root}/main.tf": BACKEND + require_widget() for root in "ab"}, ("a", "b"))
    project.write({f"a/{LOCK_FILE}": project.render("newest")})
    append(project, "b/main.tf")
    assert list_older("--changed-only") == [f"b/{LOCK_FILE}", f"plain/{LOCK_FILE}"]
    assert list_older("--affected-only") == []
    assert "stay" not in check(project, "--affected-only").out

    append(project, "plain/main.tf")
    assert list_older("--affected-only") == list_older()
