"""Listing a configuration's module calls from disk."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

from lockwarden.core.modules.model import reading
from lockwarden.core.modules.model.installed import InstalledState
from lockwarden.core.modules.model.listing import ModuleListing
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.reading import LIMITS, list_calls
from lockwarden.core.system.configuration_files import DirectoryFiles
from lockwarden.core.tfconfig.files import ConfigurationLimits
from lockwarden.core.values.clients import Client


@pytest.fixture
def top(tmp_path: Path) -> Path:
    (tmp_path / "repository" / "root").mkdir(parents=True)
    return Path(os.path.realpath(tmp_path)) / "repository"


def put(top: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)


def call(name: str, source: str) -> str:
    return f'module "{name}" {{\n  source = "{source}"\n}}\n'


def listed(top: Path, data_folder: str = "", limits: ConfigurationLimits = LIMITS) -> ModuleListing:
    return list_calls(top / "root", DirectoryFiles(top, limits), display_path="root", data_directory=data_folder)


def keys(found: ModuleListing) -> list[str]:
    return [listed_call.key for listed_call in found.calls]


def told(found: ModuleListing) -> list[str]:
    return [f"{problem.path}:{problem.line}: {problem.message}" for problem in found.problems]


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


def test_calls_of_local_modules_follow_the_call_of_the_module(top: Path) -> None:
    put(
        top,
        {
            "root/b.tf": call("two", "../common"),
            "root/a.tf": call("one", "../common") + call("far", "acme/vpc/aws"),
            "root/tests/t.tftest.hcl": 'run "r" {\n  module {\n    source = "./x"\n  }\n}\n',
            "common/main.tofu": call("inner", "./inner"),
            "common/inner/x.tf.json": '{"output": {}}',
        },
    )
    (top / "common" / "folder.tf").mkdir()
    listing = listed(top)
    assert keys(listing) == ["one", "far", "two", "r", "one.inner", "two.inner"]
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


def test_the_lock_file_tells_the_client_and_so_the_registry(top: Path) -> None:
    put(
        top,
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
    listing = listed(top)
    assert (listing.client, keys(listing)) == (Client.TERRAFORM, ["m"])
    assert listing.calls[0].installed is InstalledState.INSTALLED
    (top / "root" / ".terraform.lock.hcl").unlink()
    (top / "root" / ".terraform.lock.hcl").symlink_to("/etc/passwd")
    assert listed(top).client is Client.OPENTOFU


def test_installed_modules_are_read_where_the_client_says_that_they_lie(top: Path) -> None:
    modules = "root/.terraform/modules"
    put(
        top,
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
    listing = listed(top)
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
    assert told(listing) == [
        f"{modules}/r/sub/x/main.tf:5: module “out” points outside the downloaded module that calls it: {modules}/g"
    ]


def test_the_whole_package_lies_where_the_client_puts_it_or_above_the_sub_directory(top: Path) -> None:
    """If the registry adds a subdirectory, only the `Dir` field of modules.json records it."""
    source = "registry.opentofu.org/acme/vpc/aws"
    put(
        top,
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
        listed_call.key: Path(listed_call.package).relative_to(top / "root").as_posix()
        for listed_call in listed(top).calls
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
def test_a_list_of_installed_modules_that_cannot_be_read_is_told(top: Path, text: str, reason: str) -> None:
    put(top, {"root/main.tf": call("m", "acme/vpc/aws"), "root/.terraform/modules/modules.json": text})
    listing = listed(top)
    assert keys(listing) == ["m"]
    (problem,) = listing.problems
    assert problem.path == "root/.terraform/modules/modules.json"
    assert reason in problem.message


def test_a_data_folder_of_the_operator_counts_inside_of_the_repository(top: Path, tmp_path: Path) -> None:
    put(
        top,
        {
            "root/main.tf": call("m", "acme/vpc/aws"),
            "data/modules/modules.json": manifest(("m", "registry.opentofu.org/acme/vpc/aws", "1.0.0", "../data/m")),
            "data/m/main.tf": "",
        },
    )
    assert listed(top, "../data").calls[0].installed is InstalledState.INSTALLED
    put(tmp_path, {"beside/modules/modules.json": manifest()})
    assert told(listed(top, str(tmp_path / "beside"))) == [
        "../beside/modules/modules.json:0: the list of installed modules is outside the repository and was not read"
    ]
    (top / "linked").symlink_to(tmp_path / "beside")
    assert "symlink" in told(listed(top, "../linked"))[0]


def test_what_leads_out_or_round_or_nowhere_is_told_with_its_line_and_the_others_are_listed(
    top: Path, tmp_path: Path
) -> None:
    put(tmp_path, {"beside/main.tf": call("secret", "./x")})
    put(
        top,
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
    (top / "root" / "linked").symlink_to(tmp_path / "beside")
    (top / "root" / "loop" / "self").symlink_to(".")
    listing = listed(top)
    assert "last.round" in keys(listing)
    assert not any("secret" in key for key in keys(listing))
    expected = [
        ("root/broken.tf", 3, "brace"),
        ("root/main.tf", 2, "outside"),
        ("root/main.tf", 8, "cycle"),
        ("root/main.tf", 11, "root/gone"),
        ("root/a\x00b", 0, "null byte"),
        ("root/main.tf", 17, "outside"),
        ("root/loop/main.tf", 2, "cycle"),
    ]
    for problem, (path, line, term) in zip(listing.problems, expected, strict=True):
        assert (problem.path, problem.line) == (path, line)
        assert term in problem.message


def test_a_link_to_its_own_folder_ends_at_once(top: Path) -> None:
    put(top, {"root/main.tf": call("m", "./again")})
    (top / "root" / "again").symlink_to(".")
    assert told(listed(top)) == ["root/main.tf:2: module “m” creates a cycle of module calls"]


def test_an_installed_module_outside_of_the_repository_is_not_read(top: Path, tmp_path: Path) -> None:
    put(tmp_path, {"beside/main.tf": call("secret", "./x")})
    put(
        top,
        {
            "root/main.tf": call("m", "acme/vpc/aws"),
            "root/.terraform/modules/modules.json": manifest(
                ("m", "registry.opentofu.org/acme/vpc/aws", "1.0.0", "../../beside")
            ),
        },
    )
    listing = listed(top)
    assert keys(listing) == ["m"]
    assert told(listing) == ["root/main.tf:2: module “m” is outside the repository: ../beside"]


def test_tests_of_called_modules_and_names_beyond_the_limit_are_not_read(top: Path) -> None:
    put(top, {"root/main.tf": call("m", "./m"), "root/m/a.tf": "", "root/m/a.tftest.hcl": "x", "root/m/b.tf": ""})
    listing = listed(top, limits=ConfigurationLimits(names=2))
    assert told(listing) == [
        "root/m:0: the directory has too many entries to read, so some module calls may be missing"
    ]


def test_a_folder_without_configuration_is_told(top: Path) -> None:
    assert told(listed(top)) == ["root:0: no configuration files found"]


def test_more_calls_than_the_limit_are_told_and_the_first_are_listed(
    top: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(reading, "MAX_CALLS", 10)
    # Each directory calls the next twice, so ten files make over a thousand calls.
    put(top, {f"root/{'x/' * depth}main.tf": call("a", "./x") + call("b", "./x") for depth in range(10)})
    listing = listed(top)
    assert len(listing.calls) == 10
    assert told(listing) == ["root:0: the configuration exceeds the limit of 10 module calls"]


def test_more_problems_than_the_limit_are_left_out(top: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reading, "MAX_PROBLEMS", 3)
    put(top, {"root/main.tf": "".join(call(f"m{number}", f"./gone{number}") for number in range(9))})
    assert (len(listed(top).problems), len(listed(top).calls)) == (3, 9)


def test_an_address_of_ten_kilobytes_is_refused_and_shown_short(top: Path) -> None:
    put(top, {"root/main.tf": call("m", f"https://example.test/{'a' * 10_000}")})
    (listed_call,) = listed(top).calls
    assert listed_call.classification.pinning is Pinning.REFUSED
    assert len(listed_call.classification.reason) < 200


def test_files_that_only_the_other_client_reads_are_noticed_and_can_be_read_by_its_rules(top: Path) -> None:
    put(top, {"root/main.tf": call("one", "acme/one/aws"), "root/main.tofu": call("two", "acme/two/aws")})
    listing = listed(top)
    assert (keys(listing), listing.other_files) == (["two"], True)
    other = list_calls(top / "root", DirectoryFiles(top, LIMITS), display_path="root", client=Client.TERRAFORM)
    assert (keys(other), other.client) == (["one"], Client.TERRAFORM)
    (top / "root" / "main.tofu").unlink()
    assert not listed(top).other_files
