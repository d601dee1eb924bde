"""The client of a root that has no readable lock file. The steps are those of docs/requirements.md."""

from pathlib import Path

import pytest
from builders.reading import SECOND_READER
from fakes.git_commands import git

from lockwarden.core.values import Client
from lockwarden.core.workspace.layout.roots import RepositoryModel

TERRAFORM, OPENTOFU = Client.TERRAFORM, Client.OPENTOFU
ROOT = {"main.tf": ""}
UNIT = {"terragrunt.hcl": 'terraform {\n  source = "git::https://example.test/net.git"\n}\n'}
BROKEN_LOCK_FILE = '# This file is maintained automatically by "tofu init".\nprovider {'


def make_model(
    tmp_path: Path, files: dict[str, str], programs: list[str], client: Client | None = None
) -> tuple[RepositoryModel, Path]:
    root, path = tmp_path.resolve() / "root", tmp_path / "bin"
    root.mkdir()
    path.mkdir()
    for name, text in files.items():
        (root / name).write_text(text)
    for program in programs:
        (path / program).touch(mode=0o755)
    return RepositoryModel({"PATH": str(path)}, client), root


@pytest.mark.parametrize(
    ("files", "programs", "named", "chosen"),
    [
        (ROOT, [], None, TERRAFORM),
        (ROOT, ["tofu"], None, OPENTOFU),
        (ROOT, ["terraform", "tofu"], None, TERRAFORM),
        ({**ROOT, ".opentofu-version": "1.10.0\n"}, ["terraform"], OPENTOFU, OPENTOFU),
        (UNIT, ["terraform", "tofu"], OPENTOFU, OPENTOFU),
        (UNIT, ["terraform"], None, TERRAFORM),
    ],
)
def test_installed_programs_decide_only_if_nothing_names_a_client(tmp_path, files, programs, named, chosen) -> None:
    model, root = make_model(tmp_path, files, programs)
    assert model.find_client(root, SECOND_READER) is named
    assert model.choose_client(root) is chosen


@pytest.mark.parametrize(
    ("option", "lock_file", "expected"),
    [(TERRAFORM, BROKEN_LOCK_FILE, TERRAFORM), (None, BROKEN_LOCK_FILE, OPENTOFU), (None, "provider {", TERRAFORM)],
)
def test_invalid_lock_file_keeps_the_order_of_the_steps(tmp_path, option, lock_file, expected) -> None:
    files = {**ROOT, ".terraform-version": "1.15.5\n", ".terraform.lock.hcl": lock_file}
    model, root = make_model(tmp_path, files, [], option)
    assert model.find_client(root, SECOND_READER) is expected


@pytest.mark.parametrize(
    ("units", "plain", "version_file", "expected"),
    [
        ({"a": TERRAFORM}, {}, "", TERRAFORM),
        ({}, {"a": TERRAFORM}, "", TERRAFORM),
        ({}, {}, ".terraform-version", TERRAFORM),
        ({"a": TERRAFORM, "b": TERRAFORM, "c": OPENTOFU}, {}, "", TERRAFORM),
        ({"a": TERRAFORM, "b": OPENTOFU}, {}, "", OPENTOFU),
        ({"dev/a": TERRAFORM, "b": OPENTOFU, "c": OPENTOFU}, {}, "", TERRAFORM),
        ({"a": OPENTOFU}, {"dev/b": TERRAFORM}, ".terraform-version", OPENTOFU),
        ({"a": OPENTOFU}, {}, "dev/new/.terraform-version", TERRAFORM),
        ({"a": TERRAFORM}, {}, ".opentofu-version", OPENTOFU),
    ],
)
def test_new_unit_follows_the_repository_before_path(tmp_path, units, plain, version_file, expected) -> None:
    model, top = make_model(tmp_path, {}, ["terraform", "tofu"])
    git(top, "init")
    files = {f"{name}/terragrunt.hcl": UNIT["terragrunt.hcl"] for name in (*units, "dev/new")}
    files |= {f"{name}/main.tf": "" for name in plain}
    files[version_file or "README"] = "1.10.0\n"
    for name, client in (units | plain).items():
        files[f"{name}/.terraform.lock.hcl"] = f'# This file is maintained automatically by "{client.command} init".\n'
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
    assert model.choose_client(top / "dev/new") is expected
