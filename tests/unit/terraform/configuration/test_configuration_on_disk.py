"""Reading configuration files from disk, within the repository and the resource limits."""

import os
from pathlib import Path

import pytest
from builders.configurations.blocks import calls, uses
from builders.configurations.on_disk import types, write_files

from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits
from lockwarden.core.terraform.configuration.parsing.names import is_configuration, select_configuration_files
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk


def read(repo: Path, folder: str = "root", limits: ConfigurationLimits | None = None) -> ConfigurationRequirements:
    return read_requirements_from_disk(repo / folder, within=repo, client=Client.OPENTOFU, limits=limits)


@pytest.fixture
def repo(tmp_path: Path) -> Path:
    (tmp_path / "repository" / "root").mkdir(parents=True)
    return tmp_path / "repository"


def test_file_selection_per_client() -> None:
    names = ["a.tf", "a.tofu", "b.tf", "c.tofu", "d.tf.json", "d.tofu.json", "t.tftest.hcl", "t.tofutest.hcl"]
    others = [".h.tf", "x.tf~", "#y.tf#", "z.tfvars", ".tf", "u.hcl", "v.tftest"]
    assert select_configuration_files([*names, *others], Client.TERRAFORM) == [
        "a.tf",
        "b.tf",
        "d.tf.json",
        "t.tftest.hcl",
    ]
    assert select_configuration_files([*names, *others], Client.OPENTOFU) == [
        "a.tofu",
        "b.tf",
        "c.tofu",
        "d.tofu.json",
        "t.tofutest.hcl",
    ]
    assert [name for name in (*names, *others) if is_configuration(name)] == names


def test_merges_files_overrides_tests_and_nested_modules(repo: Path) -> None:
    write_files(
        repo,
        {
            "root/main.tf": uses("a") + calls("../parts/x", "../parts/x"),
            "root/b_override.tf": 'terraform {\n  required_providers {\n    a = { source = "acme/b" }\n  }\n}\n',
            "root/override.tf.json": '{"provider": {"c": {}}}',
            "root/tests/x.tftest.hcl": uses("d"),
            "root/tests/ignored.tf": uses("nothing"),
            "parts/x/x.tf": uses("e") + calls("./y"),
            "parts/x/x.tftest.hcl": uses("nothing"),
            "parts/x/y/y.tf": uses("f") + calls("../../x"),
        },
    )
    required = read(repo)
    assert (types(required), required.gaps, required.has_configuration) == ({"b", "c", "d", "e", "f"}, (), True)


def test_directory_without_configuration(repo: Path) -> None:
    write_files(repo, {"root/README": "x", "file": "x"})
    (repo / "root" / "folder.tf").mkdir()
    for folder in ("root", "gone", "file"):
        required = read(repo, folder)
        assert required == ConfigurationRequirements(inputs=required.inputs)


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"root/main.tf": calls("./gone")}, "root/gone is missing"),
        ({"root/main.tf": calls("./empty"), "root/empty/x": ""}, "the module root/empty is missing"),
        ({"root/main.tf": calls("../../beside")}, "beside is outside"),
        ({"root/main.tf": calls("../../gone")}, "the module ../gone is missing"),
        ({"root/main.tf": calls("./x/cloud") + calls("a/b/c").replace("m0", "n")}, "remote module a/b/c"),
        ({"root/main.tf": "a"}, "main.tf: line 1"),
        ({"root/main.tf": "", "root/terragrunt.hcl.json": ""}, "root: Terragrunt may generate"),
        ({"root/terragrunt.hcl": ""}, "root: this Terragrunt directory has no module"),
        ({"root/terragrunt.stack.hcl": 'unit "a" {\n  source = "git::x"\n}\n'}, "root: the Terragrunt stack"),
        ({"root/terragrunt.stack.hcl": "unit {"}, "root: cannot read terragrunt.stack.hcl"),
        ({"root/main.tf": "", "root/b.tfstack.json": ""}, "root: Lockwarden does not read b.tfstack.json"),
    ],
)
def test_missing_or_unreadable_configuration_is_a_gap(repo: Path, files: dict[str, str], message: str) -> None:
    write_files(repo.parent, {"beside/main.tf": uses("nothing")})
    write_files(repo, files)
    required = read(repo)
    assert message in "\n".join(required.gaps)
    assert "nothing" not in types(required)


def test_symlinks_are_followed_only_within_repository(repo: Path) -> None:
    write_files(repo, {"common/versions.tf": uses("a"), "root/bytes.tf": ""})
    write_files(repo.parent, {"beside.tf": uses("nothing")})
    (repo / "root" / "versions.tf").symlink_to("../common/versions.tf")
    (repo / "linked").symlink_to("root")
    assert types(read(repo, "linked")) == {"a"}
    (repo / "root" / "out.tf").symlink_to("../../beside.tf")
    (repo / "root" / "gone.tf").symlink_to("nowhere.tf")
    os.mkfifo(repo / "root" / "pipe.tf")
    (repo / "root" / "bytes.tf").write_bytes(b"\xff")
    required = read(repo)
    assert types(required) == {"a"}
    expected = {"bytes.tf": "UTF-8", "gone.tf": "No such file", "out.tf": "outside", "pipe.tf": "regular file"}
    for gap, (name, term) in zip(required.gaps, expected.items(), strict=True):
        assert name in gap
        assert term in gap


@pytest.mark.parametrize(
    ("limits", "message"),
    [
        ({"modules": 1}, "1 modules"),
        ({"files": 1}, "1 files"),
        ({"names": 1}, "only partly read"),
        ({"file_bytes": 10}, "10 bytes"),
        ({"bytes": 40}, "40 bytes"),
    ],
)
def test_exceeded_limit_is_a_gap(repo: Path, limits: dict[str, int], message: str) -> None:
    write_files(repo, {"root/a.tf": calls("./x"), "root/b.tf": uses("b"), "root/x/x.tf": uses("x")})
    required = read(repo, limits=ConfigurationLimits(**limits))
    assert message in "\n".join(required.gaps)


def test_unreadable_directory_is_a_gap(repo: Path) -> None:
    write_files(repo, {"root/main.tf": calls("./a\\u0000b")})
    assert "cannot list" in "\n".join(read(repo).gaps)


def test_large_files_have_a_total_of_their_own(repo: Path) -> None:
    padding = "#" * (3 * 1024 * 1024) + "\n"
    write_files(repo, {f"root/{name}.tf": padding + uses(name) for name in "abc"} | {"root/d.tf": uses("d")})
    required = read(repo, limits=ConfigurationLimits(bytes=7 * 1024 * 1024))
    assert types(required) == {"a", "b", "d"}
    assert ["c.tf" in gap for gap in required.gaps] == [True]
