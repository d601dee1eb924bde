"""Tests for how `lockwarden modules` lists and classifies module calls and handles unreadable input."""

import json
from pathlib import Path

import pytest
from builders.schema import violations
from msgspec.structs import replace
from servers.installed import Lockwarden

from lockwarden.core.review.modules.model import reading

SCHEMA = json.loads((Path(__file__).parents[3] / "docs" / "modules.schema.json").read_text(encoding="utf-8"))
COMMIT = "0123456789abcdef0123456789abcdef01234567"


@pytest.fixture
def root(tmp_path: Path) -> Path:
    directory = tmp_path / "root"
    directory.mkdir()
    return directory


def call(name: str, source: str) -> str:
    return f'module "{name}" {{\n  source = "{source}"\n}}\n'


def test_lists_and_classifies_all_calls(lockwarden: Lockwarden, root: Path) -> None:
    (root / "local").mkdir()
    (root / "main.tf").write_text(call("a", "./local") + call("b", f"github.com/acme/vpc?ref={COMMIT}"))
    (root / "local" / "main.tf.json").write_text('{\n  "module": {\n    "c": {"source": "acme/vpc/aws"}\n  }\n}\n')
    result = lockwarden.run("modules", folder=root, expected=0)
    assert result.out.splitlines() == [
        ".: 3 module calls; 1 immutable; 1 floating; 1 local",
        "  · main.tf:2  a  local",
        "      ./local",
        "      a local module is versioned with the configuration that calls it",
        "  ✓ main.tf:5  b  immutable, git",
        f"      github.com/acme/vpc?ref={COMMIT}",
        "      pinned to a full commit ID",
        "  ▲ local/main.tf.json:3  a.c  floating, registry",
        "      acme/vpc/aws",
        "      no `version` is set, so `init` installs the latest version",
        "  2 modules are not installed. Run `terraform init` to list nested module calls too.",
    ]
    assert result.err == ""


def test_unreadable_file_is_reported_and_others_are_listed(lockwarden: Lockwarden, root: Path) -> None:
    (root / "a.tf").write_text('\nmodule "a" {\n')
    (root / "b.tf").write_text(call("b", "acme/vpc/aws"))
    (root / "c.tf").write_bytes(b"\xff")
    result = lockwarden.run("modules", ".", "--format", "json", folder=root, expected=2)
    assert list(violations(result.report, SCHEMA)) == []
    (configuration,) = result.report["configurations"]
    assert [entry["key"] for entry in configuration["calls"]] == ["b"]
    assert [(problem["path"], problem["line"]) for problem in configuration["problems"]] == [
        ("a.tf", 3),
        ("c.tf", 1),
    ]
    assert "a.tf:3: error:" in result.err
    assert "c.tf:1: error:" in result.err


def test_missing_path_or_empty_directory_is_an_error(lockwarden: Lockwarden, root: Path) -> None:
    for path in ("gone", "", "gone/main.tf"):
        result = lockwarden.run("modules", path, folder=root, expected=2)
        assert f"“{path}” not found" in result.err
        assert result.out == ""
    result = lockwarden.run("modules", folder=root, expected=2)
    assert result.err == ".: error: no configuration files found\n"
    (root / "main.tf").write_text(call("a", "acme/vpc/aws"))
    result = lockwarden.run("modules", root / "main.tf", folder=root.parent, expected=0)
    assert f"{root}/main.tf:2  a  floating" in result.out


@pytest.mark.parametrize("options", [(), ("--format", "json")], ids=["text", "json"])
def test_source_secrets_are_redacted(lockwarden: Lockwarden, root: Path, options: tuple[str, ...]) -> None:
    sources = (
        "git::https://ada:s3cret@example.test/vpc.git",
        "git::https://s3cret@example.test/vpc.git",
        "git::ssh://git@example.test/vpc.git?sshkey=s3cret",
        "https://example.test/vpc.zip?X-Amz-Signature=s3cret",
        "https://example.test/vpc.zip?ref=1#s3cret",
        "htps:/ada:s3cret@example.test/vpc",
        "ada:s3cret@example.test:vpc",
        "https://ada:a/s3cret@example.test/vpc",
        "ftp://ada:s3cret@example.test/vpc",
        "oci://ada:s3cret@example.test/vpc:1",
        f"https://ada:s3cret@example.test/{'a' * 10_000}",
    )
    (root / "main.tf").write_text("".join(call(f"m{index}", source) for index, source in enumerate(sources)))
    result = lockwarden.run("modules", *options, folder=root, expected=1)
    assert "s3cret" not in result.out + result.err
    assert result.out.count("(secret)") > 5


def test_exceeding_call_limit_is_an_error(lockwarden: Lockwarden, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert reading.MAX_CALLS == 10_000
    monkeypatch.setattr(reading, "LIMITS", replace(reading.LIMITS, calls=100))
    (root / "main.tf").write_text("".join(call(f"m{index}", "acme/vpc/aws") for index in range(101)))
    result = lockwarden.run("modules", folder=root, expected=2)
    assert result.out.startswith(".: 100 module calls; 100 floating\n")
    assert result.err == ".: error: the configuration exceeds the limit of 100 module calls\n"
