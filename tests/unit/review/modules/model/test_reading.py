"""Listing a configuration's module calls from disk."""

import json
import os
from pathlib import Path

import pytest
from builders.module_calls import build_finder
from msgspec.structs import replace

from lockwarden.core.audit.modules.listing import list_modules, merge_listings
from lockwarden.core.review.modules.model import reading
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.reading import LIMITS, list_calls
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.configuration_files import DirectoryFiles


@pytest.fixture
def repo(tmp_path: Path) -> Path:
    (tmp_path / "repository" / "root").mkdir(parents=True)
    return Path(os.path.realpath(tmp_path)) / "repository"


def write_files(root: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def call(name: str, source: str) -> str:
    return f'module "{name}" {{\n  source = "{source}"\n}}\n'


def read_calls(
    repo: Path, data_dir: str = "", limits: ConfigurationLimits = LIMITS, client: Client = Client.OPENTOFU
) -> ModuleListing:
    return list_calls(
        repo / "root", DirectoryFiles(repo, limits), display_path="root", data_directory=data_dir, client=client
    )


def list_with_detected_client(repo: Path) -> ModuleListing:
    (listing,) = list_modules([str(repo / "root")], build_finder())
    return listing


def get_keys(listing: ModuleListing) -> list[str]:
    return [listed_call.key for listed_call in listing.calls]


def list_problems(listing: ModuleListing) -> list[str]:
    return [f"{problem.path}:{problem.line}: {problem.message}" for problem in listing.problems]


def manifest(*entries: tuple[str, str, str, str]) -> str:
    names = ("Key", "Source", "Version", "Dir")
    return json.dumps(
        {
            "Modules": [
                {"Key": "", "Source": "", "Dir": "."},
                *(dict(zip(names, entry, strict=True)) for entry in entries),
            ]
        }
    )


def test_local_modules_are_read_recursively(repo: Path) -> None:
    write_files(
        repo,
        {
            "root/b.tf": call("two", "../common"),
            "root/a.tf": call("one", "../common") + call("far", "acme/vpc/aws"),
            "root/tests/t.tftest.hcl": 'run "r" {\n  module {\n    source = "./x"\n  }\n}\n',
            "common/main.tofu": call("inner", "./inner"),
            "common/inner/x.tf.json": '{"output": {}}',
        },
    )
    (repo / "common" / "folder.tf").mkdir()
    listing = read_calls(repo)
    assert get_keys(listing) == ["one", "far", "two", "r", "one.inner", "two.inner"]
    assert [listed_call.directory for listed_call in listing.calls if listed_call.key == "one.inner"] == [
        "common/inner"
    ]
    assert [
        (listed_call.call.path, listed_call.call.line) for listed_call in listing.calls if listed_call.key == "two"
    ] == [("root/b.tf", 2)]
    assert (listing.problems, listing.client) == ((), Client.OPENTOFU)
    assert [listed_call.installed for listed_call in listing.calls if listed_call.key == "far"] == [
        InstalledState.NOT_INSTALLED
    ]


def test_lock_file_determines_client_and_registry(repo: Path) -> None:
    write_files(
        repo,
        {
            "root/main.tf": call("m", "acme/vpc/aws"),
            "root/main.tofu": call("n", "acme/vpc/aws"),
            "root/.terraform.lock.hcl": '# This file is maintained automatically by "terraform init".\n',
            "root/.terraform/modules/modules.json": manifest(
                ("m", "registry.terraform.io/acme/vpc/aws", "1.0.0", ".terraform/modules/m")
            ),
            "root/.terraform/modules/m/main.tf": "",
        },
    )
    listing = list_with_detected_client(repo)
    assert (listing.client, get_keys(listing)) == (Client.TERRAFORM, ["m"])
    assert listing.calls[0].installed is InstalledState.INSTALLED
    (repo / "root" / ".terraform.lock.hcl").unlink()
    (repo / "root" / ".terraform.lock.hcl").symlink_to("/etc/passwd")
    assert list_with_detected_client(repo).client is Client.OPENTOFU, "the root has a .tofu file"


def test_installed_modules_are_located_by_manifest(repo: Path) -> None:
    modules = "root/.terraform/modules"
    write_files(
        repo,
        {
            "root/main.tf": call("r", "acme/vpc/aws//sub/x")
            + call("g", "github.com/acme/vpc?b=2&ref=v1.2.0&a=1")
            + call("gone", "acme/gone/aws")
            + call("moved", "acme/moved/aws")
            + call("odd", "acme/odd/aws"),
            f"{modules}/modules.json": manifest(
                ("r", "registry.opentofu.org/acme/vpc/aws//sub/x", "1.2.3", ".terraform/modules/r/sub/x"),
                ("r.up", "../../other", "", ".terraform/modules/r/other"),
                ("g", "git::https://github.com/acme/vpc.git?a=1&b=2&ref=v1.2.0", "", ".terraform/modules/g"),
                ("g.h", "oci://example.test/h", "", ".terraform/modules/g.h"),
                ("gone", "registry.opentofu.org/acme/gone/aws", "1.0.0", ".terraform/modules/gone"),
                ("moved", "registry.opentofu.org/acme/before/aws", "1.0.0", ".terraform/modules/moved"),
                ("odd", ":", "1.0.0", ".terraform/modules/odd"),
            ),
            f"{modules}/r/sub/x/main.tf": call("up", "../../other") + call("out", "../../../g"),
            f"{modules}/r/other/main.tf": "",
            f"{modules}/g/main.tf": call("h", "oci://example.test/h"),
            f"{modules}/g.h/main.tf": "",
        },
    )
    listing = read_calls(repo)
    by_key = {listed_call.key: listed_call for listed_call in listing.calls}
    assert {key: listed_call.installed for key, listed_call in by_key.items()} == {
        "r": InstalledState.INSTALLED,
        "r.up": None,
        "r.out": None,
        "g": InstalledState.INSTALLED,
        "g.h": InstalledState.INSTALLED,
        "gone": InstalledState.MISSING,
        "moved": InstalledState.OTHER_SOURCE,
        "odd": InstalledState.OTHER_SOURCE,
    }
    assert (by_key["r"].version, by_key["r"].directory) == ("1.2.3", "root/.terraform/modules/r/sub/x")
    assert list_problems(listing) == [
        f"{modules}/r/sub/x/main.tf:5: module “out” points outside the downloaded module that calls it: {modules}/g"
    ]


def test_package_root_is_derived_from_install_directory(repo: Path) -> None:
    """If the registry adds a subdirectory, only the `Dir` field of modules.json records it."""
    source = "registry.opentofu.org/acme/vpc/aws"
    write_files(
        repo,
        {
            "root/main.tf": call("r", "acme/vpc/aws") + call("s", "acme/vpc/aws//x") + call("t", "acme/vpc/aws//x"),
            "root/.terraform/modules/modules.json": manifest(
                ("r", source, "1.0.0", ".terraform/modules/r/located/deep"),
                ("s", f"{source}//x", "1.0.0", "elsewhere/x"),
                ("t", f"{source}//x", "1.0.0", "elsewhere/y"),
            ),
            "root/.terraform/modules/r/located/deep/main.tf": "",
            "root/elsewhere/x/main.tf": "",
            "root/elsewhere/y/main.tf": "",
        },
    )
    packages = {
        listed_call.key: Path(listed_call.package).relative_to(repo / "root").as_posix()
        for listed_call in read_calls(repo).calls
    }
    assert packages == {"r": ".terraform/modules/r", "s": "elsewhere", "t": "elsewhere/y"}


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("[]", "JSON"),
        ('{"Modules": [{"Key": "a"}, {"Key": "a"}]}', "two entries for module “a”"),
        ("", "empty"),
    ],
)
def test_invalid_manifest_is_reported(repo: Path, text: str, reason: str) -> None:
    write_files(repo, {"root/main.tf": call("m", "acme/vpc/aws"), "root/.terraform/modules/modules.json": text})
    listing = read_calls(repo)
    assert get_keys(listing) == ["m"]
    (problem,) = listing.problems
    assert problem.path == "root/.terraform/modules/modules.json"
    assert reason in problem.message


def test_data_directory_must_be_inside_repository(repo: Path, tmp_path: Path) -> None:
    write_files(
        repo,
        {
            "root/main.tf": call("m", "acme/vpc/aws"),
            "data/modules/modules.json": manifest(("m", "registry.opentofu.org/acme/vpc/aws", "1.0.0", "../data/m")),
            "data/m/main.tf": "",
        },
    )
    assert read_calls(repo, "../data").calls[0].installed is InstalledState.INSTALLED
    write_files(tmp_path, {"beside/modules/modules.json": manifest()})
    assert list_problems(read_calls(repo, str(tmp_path / "beside"))) == [
        "../beside/modules/modules.json:0: the list of installed modules is outside the repository and was not read"
    ]
    (repo / "linked").symlink_to(tmp_path / "beside")
    assert "symlink" in list_problems(read_calls(repo, "../linked"))[0]


def test_escaping_cyclic_and_missing_modules_are_reported(repo: Path, tmp_path: Path) -> None:
    write_files(tmp_path, {"beside/main.tf": call("secret", "./x")})
    write_files(
        repo,
        {
            "root/main.tf": call("out", "../../beside")
            + call("loop", "./loop")
            + call("self", "./.")
            + call("gone", "./gone")
            + call("nul", "./a\\u0000b")
            + call("linked", "./linked")
            + call("last", "./last"),
            "root/loop/main.tf": call("back", "../"),
            "root/last/main.tf": call("round", "./round"),
            "root/last/round/main.tf": "",
            "root/broken.tf": "\n\n}",
        },
    )
    (repo / "root" / "linked").symlink_to(tmp_path / "beside")
    (repo / "root" / "loop" / "self").symlink_to(".")
    listing = read_calls(repo)
    assert "last.round" in get_keys(listing)
    assert not any("secret" in key for key in get_keys(listing))
    expected = [
        ("root/main.tf", 2, "outside"),
        ("root/main.tf", 8, "cycle"),
        ("root/main.tf", 11, "root/gone"),
        ("root/main.tf", 17, "outside"),
        ("root/broken.tf", 3, "brace"),
        ("root/loop/main.tf", 2, "cycle"),
        ("root/a\x00b", 0, "null"),
    ]
    for problem, (path, line, term) in zip(listing.problems, expected, strict=True):
        assert (problem.path, problem.line) == (path, line)
        assert term in problem.message


def test_symlink_to_own_directory_is_a_cycle(repo: Path) -> None:
    write_files(repo, {"root/main.tf": call("m", "./again")})
    (repo / "root" / "again").symlink_to(".")
    assert list_problems(read_calls(repo)) == ["root/main.tf:2: module “m” creates a cycle of module calls"]


def test_installed_module_outside_repository_is_not_read(repo: Path, tmp_path: Path) -> None:
    write_files(tmp_path, {"beside/main.tf": call("secret", "./x")})
    write_files(
        repo,
        {
            "root/main.tf": call("m", "acme/vpc/aws"),
            "root/.terraform/modules/modules.json": manifest(
                ("m", "registry.opentofu.org/acme/vpc/aws", "1.0.0", "../../beside")
            ),
        },
    )
    listing = read_calls(repo)
    assert get_keys(listing) == ["m"]
    assert list_problems(listing) == ["root/main.tf:2: module “m” is outside the repository: ../beside"]


def test_child_test_files_and_excess_entries_are_not_read(repo: Path) -> None:
    write_files(
        repo, {"root/main.tf": call("m", "./m"), "root/m/a.tf": "", "root/m/a.tftest.hcl": "x", "root/m/b.tf": ""}
    )
    listing = read_calls(repo, limits=ConfigurationLimits(names=2))
    assert [(problem.path, problem.line) for problem in listing.problems] == [("root/m", 0)]


def test_directory_without_configuration_is_reported(repo: Path) -> None:
    assert list_problems(read_calls(repo)) == ["root:0: no configuration files found"]


def test_call_limit_truncates_listing(repo: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reading, "LIMITS", replace(LIMITS, calls=10))
    # Each directory calls the next twice, so ten files make over a thousand calls.
    write_files(repo, {f"root/{'x/' * depth}main.tf": call("a", "./x") + call("b", "./x") for depth in range(10)})
    listing = read_calls(repo)
    assert len(listing.calls) == 10
    assert list_problems(listing) == ["root:0: the configuration exceeds the limit of 10 module calls"]


def test_problem_limit(repo: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reading, "MAX_PROBLEMS", 3)
    write_files(repo, {"root/main.tf": "".join(call(f"m{number}", f"./gone{number}") for number in range(9))})
    assert (len(read_calls(repo).problems), len(read_calls(repo).calls)) == (3, 9)


def test_overlong_source_is_rejected_with_short_reason(repo: Path) -> None:
    write_files(repo, {"root/main.tf": call("m", f"https://example.test/{'a' * 10_000}")})
    (listed_call,) = read_calls(repo).calls
    assert listed_call.classification.pinning is Pinning.REFUSED
    assert len(listed_call.classification.reason) < 200


def test_client_specific_files_are_detected(repo: Path) -> None:
    write_files(repo, {"root/main.tf": call("one", "acme/one/aws"), "root/main.tofu": call("two", "acme/two/aws")})
    listing = read_calls(repo)
    assert (get_keys(listing), listing.other_files) == (["two"], True)
    other = list_calls(repo / "root", DirectoryFiles(repo, LIMITS), display_path="root", client=Client.TERRAFORM)
    assert (get_keys(other), other.client) == (["one"], Client.TERRAFORM)
    (repo / "root" / "main.tofu").unlink()
    assert not read_calls(repo).other_files


@pytest.mark.parametrize(
    ("version", "state"), [("1.0.0", InstalledState.NOT_INSTALLED), ("2.1.0", InstalledState.INSTALLED)]
)
def test_version_that_init_replaces_is_not_installed(repo, version, state):
    record = ("vpc", "registry.opentofu.org/acme/vpc/aws", version, ".terraform/modules/vpc")
    files = {
        "main.tf": 'module "vpc" {\n  source  = "acme/vpc/aws"\n  version = "~> 2.0"\n}\n',
        ".terraform/modules/modules.json": manifest(record),
        ".terraform/modules/vpc/main.tf": "",
    }
    write_files(repo / "root", files)
    assert [listed.installed for listed in read_calls(repo).calls] == [state]


@pytest.mark.parametrize(
    ("files", "client", "has_problem"),
    [
        ({"root/main.tofu": ""}, Client.OPENTOFU, False),
        ({"root/main.tf": call("a", "../tofu")}, Client.OPENTOFU, False),
        ({"root/main.tofu": call("a", "../gone")}, Client.OPENTOFU, True),
        ({"root/main.tofu": "", "root/main.tf": call("a", "../gone")}, Client.OPENTOFU, True),
        ({"root/main.tofu": "", "root/main.tf": call("a", "../tofu")}, Client.OPENTOFU, True),
        ({"root/main.tofu": call("a", "a/b/c"), "root/main.tf": "module {"}, Client.OPENTOFU, True),
        ({"root/main.tofu": ""}, Client.TERRAFORM, True),
    ],
    ids=["root", "module", "missing", "missing for Terraform", "never listed", "syntax error", "run by Terraform"],
)
def test_directory_of_tofu_files_is_no_problem_if_opentofu_reads_it(
    repo: Path, files: dict[str, str], client: Client, *, has_problem: bool
) -> None:
    write_files(repo, files | {"tofu/main.tofu": ""})
    merged = merge_listings(read_calls(repo, client=client), read_calls(repo, client=client.other))
    assert bool(merged.problems) is has_problem
