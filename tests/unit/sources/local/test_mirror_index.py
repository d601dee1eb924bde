"""Which versions a mirror's `index.json` lists after another version was added."""

import json
from pathlib import Path

import pytest

from lockwarden.core.sources.local.writing import MirroredProvider
from lockwarden.core.values import ProviderAddress, Version

INTACT, DAMAGED = '{"versions": {"1.0.0": {}}}', '{"versions": {"1.'


@pytest.fixture
def provider(tmp_path: Path) -> MirroredProvider:
    provider = MirroredProvider(tmp_path, ProviderAddress.parse("registry.terraform.io/acme/widget"))
    provider.prepare()
    (provider.directory / "here+1.zip").touch()
    return provider


def list_versions(provider: MirroredProvider, index: str) -> list[str]:
    (provider.directory / "index.json").write_text(index)
    provider.update_indexes(Version.parse("1.0.0"), {})
    return list(json.loads((provider.directory / "index.json").read_text())["versions"])


@pytest.mark.parametrize(
    ("urls", "listed_in"),
    [
        (["here+1.zip"], [INTACT, DAMAGED]),
        (["here%2B1.zip"], [INTACT, DAMAGED]),
        (["https://mirror.example.test/acme/here+1.zip"], [INTACT, DAMAGED]),
        (["here+1.zip", "deleted.zip"], [DAMAGED]),
        (["https://files.example.test/elsewhere.zip"], [DAMAGED]),
        (["deleted.zip"], []),
        ([], []),
        ([None, "\0", "long" * 100], []),
    ],
)
@pytest.mark.parametrize("index", [INTACT, DAMAGED], ids=["intact", "damaged"])
def test_version_file_restores_only_a_version_with_archives(provider, index: str, urls, listed_in) -> None:
    archives = {f"linux_{number}": {"url": url} for number, url in enumerate(urls)}
    (provider.directory / "1.1.0.json").write_text(json.dumps({"archives": archives}))
    assert ("1.1.0" in list_versions(provider, index)) is (index in listed_in)


def test_unreadable_version_file_is_skipped(provider: MirroredProvider) -> None:
    (provider.directory / "1.1.0.json").mkdir()
    (provider.directory / "1.2.0.json").write_text("{")
    assert list_versions(provider, DAMAGED) == ["1.0.0"]


@pytest.mark.parametrize("entry", ["{}", "null"])
def test_listed_version_is_never_removed(provider: MirroredProvider, entry: str) -> None:
    (provider.directory / "1.1.0.json").write_text('{"archives": {"linux_amd64": {"url": "deleted.zip"}}}')
    index = '{"versions": {"1.0.0": {}, "1.1.0": ' + entry + "}}"
    assert list_versions(provider, index) == ["1.0.0", "1.1.0"]
