"""`check --affected-only` judges a change by the roots that read what it touches."""

import shutil

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.affected_roots import AUTHOR, BACKEND, append, check, list_checked, restore
from end_to_end.support.repositories.fix_project import Project, list_codes, render_rule, require_widget
from fakes.git_commands import git

from lockwarden import api

pytestmark = pytest.mark.for_coverage

ROOTS = {"plain", "caller", "linked", "computed", "live/unit", "teams/a"}
UNIT = """
include "root" {
  path = find_in_parent_folders("root.hcl")
}
locals {
  versions = yamldecode(file("../../versions.yaml"))
}
generate "versions" {
  path      = "versions.tf"
  if_exists = "overwrite"
  contents  = <<EOT
%sEOT
}
"""
COMPUTED = (
    'variable "name" {\n  default = "other"\n  const = true\n}\nmodule "m" {\n  source = "../modules/${var.name}"\n}\n'
)


@pytest.fixture
def repository(project: Project) -> Project:
    project.publish("old", "newest")
    shutil.rmtree(project.directory)
    project.write({f"{root}/{LOCK_FILE}": project.render("old") for root in ROOTS})
    project.write(
        {
            "README.md": "",
            ".gitignore": "*override.tf\n",
            "plain/main.tf": BACKEND + require_widget(),
            "plain/outputs.tf": "",
            "plain/README.md": "",
            "plain/prod.tfvars": "",
            "caller/main.tf": BACKEND + render_call("../modules/net"),
            "linked/main.tf": BACKEND,
            "computed/main.tf": BACKEND + COMPUTED,
            "computed/terraform.tfvars": "",
            "teams/a/main.tf": BACKEND + require_widget(),
            "teams/.lockwarden.hcl": "",
            "modules/net/main.tf": render_call("../inner"),
            "modules/inner/main.tf": require_widget(),
            "modules/inner/extra.tf": "",
            "modules/other/main.tf": require_widget(),
            "live/unit/terragrunt.hcl": UNIT % require_widget("${local.versions.widget}"),
            "live/unit/main.tf": "",
            "root.hcl": "",
            "versions.yaml": 'widget: ">= 1.0"\n',
            "shared/versions.tmpl": require_widget(),
        }
    )
    (project.directory / "linked/versions.tf").symlink_to("../shared/versions.tmpl")
    project.commit()
    return project


def test_edit_affects_the_roots_that_read_the_file(repository: Project) -> None:
    expected = {
        "README.md": set(),
        "plain/README.md": set(),
        "plain/prod.tfvars": set(),
        "plain/override.tf": {"plain"},
        ".terraform-version": set(),
        "plain/main.tf": {"plain"},
        "plain/new.tofu": {"plain"},
        "plain/tests/a.tftest.hcl": {"plain"},
        f"plain/{LOCK_FILE}": {"plain"},
        "modules/inner/main.tf": {"caller"},
        "modules/other/main.tf": {"computed"},
        "computed/terraform.tfvars": {"computed"},
        "shared/versions.tmpl": {"linked"},
        "versions.yaml": {"live/unit"},
        "root.hcl": {"live/unit"},
        "live/root.hcl": {"live/unit"},
        "teams/.lockwarden.hcl": {"teams/a"},
        ".lockwarden.hcl": ROOTS - {"teams/a"},
        ".lockwarden/modules.hcl": ROOTS,
    }
    found = {}
    for name in expected:
        append(repository, name)
        found[name] = list_checked(repository)
        restore(repository)
    assert found == expected


def test_deletion_affects_the_roots_that_read_the_file_at_the_base(repository: Project) -> None:
    expected = {
        "plain/README.md": set(),
        "plain/outputs.tf": {"plain"},
        "modules/inner/extra.tf": {"caller"},
        "computed/terraform.tfvars": {"computed"},
        "teams/.lockwarden.hcl": {"teams/a"},
        "versions.yaml": {"live/unit"},
    }
    found = {}
    for name in expected:
        (repository.directory / name).unlink()
        found[name] = list_checked(repository)
        restore(repository)
    assert found == expected


def test_shared_lock_file_is_affected_by_any_of_its_roots(repository: Project) -> None:
    for root in ("caller", "linked"):
        (repository.directory / root / LOCK_FILE).unlink()
        (repository.directory / root / LOCK_FILE).symlink_to(f"../plain/{LOCK_FILE}")
    repository.commit()
    repository.write({"modules/inner/main.tf": require_widget(">= 1.1")})
    assert "version-not-allowed" in list_codes(check(repository, "--affected-only", "plain", expected=1).out)

    repository.run("fix", "--changed-only", "plain")
    assert repository.releases["newest"].version in repository.read_lock("plain")


def test_old_error_fails_only_a_change_that_affects_its_root(repository: Project) -> None:
    repository.write({"plain/main.tf": BACKEND + require_widget(">= 2.0")})
    assert list_codes(check(repository, "--affected-only", expected=1).out) == ["version-not-allowed"]
    repository.commit()

    append(repository, "caller/main.tf")
    report = check(repository, "--affected-only", "--format", "json").report
    assert (report["skipped_roots"], report["skipped_entries"]) == (len(ROOTS) - 1, 1)
    assert [notice["count"] for notice in report["left_out"]] == [len(ROOTS) - 1]
    check(repository, "--changed-only", expected=1)


def test_problems_of_the_change_come_before_those_of_the_base(repository: Project) -> None:
    repository.write({"caller/main.tf": BACKEND + require_widget(">= 2.0")})
    repository.commit()
    repository.write({"plain/main.tf": BACKEND})

    report = check(repository, "--format", "json", expected=1).report
    assert {file["path"].rpartition("/")[0] for file in report["lock_files"] if "unaffected" not in file} == {"plain"}
    for output_format in ("text", "markdown"):
        output = check(repository, "--format", output_format, expected=1).out
        positions = [output.index(text) for text in ("[provider-not-required]", "Already present", "[version-not-al")]
        assert positions == sorted(positions)


def test_cached_file_status_and_filters_do_not_decide(repository: Project) -> None:
    marker = repository.directory.parent / "filter-ran"
    git(repository.directory, "config", "filter.mark.clean", f"touch {marker}; cat")
    git(repository.directory, "update-index", "--assume-unchanged", "plain/main.tf")
    git(repository.directory, "update-index", "--skip-worktree", "caller/main.tf")
    repository.write({".git/info/attributes": "* filter=mark\n"})
    append(repository, "plain/main.tf")
    append(repository, "caller/main.tf")
    linked = repository.directory / "linked/main.tf"
    linked.write_bytes(linked.read_bytes().replace(b"\n", b"\r\n"))

    assert list_checked(repository) == {"plain", "caller"}
    assert not marker.exists()


def test_key_file_of_a_policy_is_part_of_it(repository: Project, tmp_path) -> None:
    signer = "a@example.test ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAzdKDqDWQ0Y1kGRlKrDDWQmEb1fK7KpcGlPRz1CMh1m\n"
    policy = 'approvals {\n  allowed_signers = "signers"\n}\n'
    repository.write({"teams/.lockwarden.hcl": policy, "teams/signers": signer})
    repository.commit()
    assert list_checked(repository) == set()
    append(repository, "teams/signers")
    assert list_checked(repository) == {"teams/a"}

    repository.write({"rules.hcl": render_rule("require", "lock_file = true")})
    repository.commit()
    assert list_checked(repository, "--policy", "rules.hcl") == set()
    append(repository, "rules.hcl")
    assert list_checked(repository, "--policy", "rules.hcl") == ROOTS


def test_directory_that_becomes_a_module_is_affected(repository: Project) -> None:
    repository.write({"library/main.tf": require_widget(), f"library/{LOCK_FILE}": repository.render("old")})
    repository.commit()
    append(repository, "plain/main.tf", render_call("../library"))
    assert list_checked(repository) == {"plain", "library"}
    repository.commit()
    append(repository, "plain/main.tf")
    assert list_checked(repository) == {"plain"}


def test_root_without_lock_file_is_affected_by_the_files_that_choose_its_client(repository: Project) -> None:
    repository.write({"unlocked/main.tf": BACKEND + require_widget()})
    repository.commit()
    assert list_codes(check(repository, "--affected-only").out) == []
    append(repository, ".opentofu-version", "1.10.0\n")
    assert list_codes(check(repository, "--affected-only").out) == ["lock-file-missing"]


def test_root_without_lock_file_is_affected_by_its_modules(repository: Project) -> None:
    (repository.directory / "caller" / LOCK_FILE).unlink()
    repository.commit()
    append(repository, "modules/other/main.tf")
    assert list_codes(check(repository, "--affected-only").out) == []
    append(repository, "modules/inner/main.tf")
    assert list_codes(check(repository, "--affected-only").out) == ["lock-file-missing"]


def test_entries_are_verified_if_the_change_selects_another_client(repository: Project) -> None:
    def list_verified() -> list[str]:
        report = check(repository, "--changed-only", "--format", "json", expected=None).report
        return [file["path"].rpartition("/")[0] for file in report["lock_files"] if file["providers"]]

    append(repository, "root.hcl")
    assert list_verified() == []
    append(repository, "root.hcl", 'terraform_binary = "tofu"\n')
    assert list_verified() == ["live/unit"]


@pytest.mark.parametrize(
    "constraint",
    [
        '${lookup(local.versions, "widget")}',
        "%{ for version in [local.versions.widget] }${version}%{ endfor }",
        '${run_cmd("cat", "../../versions.yaml")}',
    ],
)
def test_change_to_an_unread_constraint_does_not_pass_silently(repository: Project, constraint: str) -> None:
    repository.write({"live/unit/terragrunt.hcl": UNIT % require_widget(constraint)})
    repository.commit()
    append(repository, "live/unit/terragrunt.hcl", 'inputs = { name = "other" }\n')
    assert list_codes(check(repository, "--affected-only", "--fetch-modules").out) == []

    repository.write({"versions.yaml": 'widget: "2.0.0"\n'})
    assert list_codes(check(repository, "--affected-only").out) == ["module-change-unchecked"]
    assert list_codes(check(repository, "--changed-only", "--fetch-modules", expected=3).out) == ["module-not-read"]
    assert list_codes(repository.run("fix", "-r", "--changed-only", expected=3).out) == ["module-not-read"]


def test_submodule_is_compared_by_its_pointer_and_its_files(repository: Project, tmp_path) -> None:
    library = tmp_path / "library"
    library.mkdir()
    (library / "main.tf").write_text(require_widget())
    git(library, "init")
    git(library, "add", ".")
    git(library, *AUTHOR, "commit", "-m", "First")
    git(repository.directory, "-c", "protocol.file.allow=always", "submodule", "add", str(library), "vendor/net")
    append(repository, "plain/main.tf", render_call("../vendor/net"))
    repository.commit()
    assert list_checked(repository) == set()

    append(repository, "vendor/net/main.tf")
    assert list_checked(repository) == {"plain"}
    git(repository.directory / "vendor/net", *AUTHOR, "commit", "-am", "Second")
    git(repository.directory, "add", "vendor/net")
    git(repository.directory, "submodule", "deinit", "--all", "--force")
    assert list_codes(check(repository, "--affected-only").out) == ["module-change-unchecked"]
    repository.commit()
    append(repository, "plain/main.tf")
    assert list_codes(check(repository, "--affected-only").out) == []


def test_values_come_only_from_files_that_git_would_track(repository: Project) -> None:
    unit = 'terraform {\n  source = "https://files.example.test/${%s}.zip"\n}\n'
    readers = ('read_terragrunt_config("../../%s.hcl").locals.value', 'yamldecode(file("../../%s.yaml")).value')
    append(repository, ".gitignore", "secret.*\n")
    repository.commit()
    for name in ("secret", "public"):
        repository.write(
            {f"{name}.hcl": f'locals {{\n  value = "{name}-value"\n}}\n', f"{name}.yaml": f"value: {name}-value"}
        )

    def is_shown(reader: str, name: str) -> bool:
        repository.write({"live/unit/terragrunt.hcl": unit % (reader % name)})
        return f"{name}-value" in check(repository, "--affected-only", expected=None).out

    assert [is_shown(reader, name) for reader in readers for name in ("public", "secret")] == [True, False] * 2
    repository.write({".gitignore": ""})
    assert not is_shown(readers[0], "secret"), "the change itself must not expose the file"

    # A tracked file is no secret, whatever `.gitignore` says. Another clone in the checkout is not tracked.
    repository.write({".gitignore": "public.*\n", "clone/a.hcl": 'locals {\n  value = "clone/a-value"\n}\n'})
    git(repository.directory, "add", "--force", "public.hcl")
    git(repository.directory / "clone", "init")
    git(repository.directory / "clone", "add", ".")
    assert is_shown(readers[0], "public")
    assert not is_shown(readers[0], "clone/a")


def test_ignored_override_file_gives_no_value_to_a_source(repository: Project) -> None:
    call = (
        'locals {\n  name = "public"\n}\nmodule "m" {\n  source = "https://files.example.test/${local.name}.zip"\n}\n'
    )
    append(repository, "plain/main.tf", call)
    assert "public.zip" in check(repository, "--affected-only").out
    override = 'locals {\n  name = "secret"\n}\nvariable "v" {\n  const = true\n  default = "secret"\n}\n'
    repository.write({"plain/override.tf": BACKEND + override})
    assert "secret" not in check(repository, "--affected-only").out
    assert "secret" not in repository.lockwarden.run("modules", "plain", folder=repository.directory).out


def test_option_needs_a_base_and_is_in_the_api(repository: Project, monkeypatch) -> None:
    check(repository, "--affected-only", "--explain", "acme/widget", expected=2)
    monkeypatch.chdir(repository.directory)
    for name, value in repository.lockwarden.environment.items():
        monkeypatch.setenv(name, value)
    result = api.check(".", base="HEAD", affected_only=True)
    assert (result.exit_code, result.paths, result.skipped_roots) == (0, (), len(ROOTS))


@pytest.mark.parametrize("at_base", ["", 'unit "a" {\n  source = "../none"\n  path = "a"\n}\n'])
def test_unit_that_a_stack_starts_to_place_is_affected(repository: Project, at_base: str) -> None:
    repository.write({"stack/terragrunt.stack.hcl": at_base, "stack/root.hcl": ""})
    repository.commit()
    repository.write({"stack/terragrunt.stack.hcl": 'unit "a" {\n  source = "../live/unit"\n  path = "a"\n}\n'})
    (repository.directory / "live/unit/main.tf").unlink()
    append(repository, "live/unit/terragrunt.hcl", 'terraform {\n  source = "${get_env("A")}"\n}\n')
    assert "live/unit" in list_checked(repository)
    assert "module-change-unchecked" in list_codes(check(repository, "--affected-only", expected=None).out)


def test_module_listing_knows_the_host_of_the_backend(project: Project) -> None:
    cloud = 'terraform {\n  cloud {\n    hostname = "modules.example.test"\n  }\n}\n'
    project.require("", cloud + render_call("localterraform.com/acme/net/cloud", "1.0.0"))
    project.lockwarden.run("modules", "--resolve", folder=project.directory)
    assert project.server.journal.to("modules.example.test")
