"""Container credential files are read lazily, and only if the configuration allows it."""

from collections.abc import Callable, Mapping
from pathlib import Path, PurePath, PurePosixPath

import pytest

from lockwarden.core.sources.cli_config.credentials.oci_credentials import OciCredentialStore
from lockwarden.core.sources.cli_config.parser.files import FilesOnDisk
from lockwarden.core.sources.cli_config.parser.settings import BasicCredential, CliConfig
from lockwarden.core.values.errors import NoAnswerError

ReadConfig = Callable[..., CliConfig]
STANDARD = (PurePosixPath("/run/containers/auth.json"), PurePosixPath("/home/.docker/config.json"))
AUTHS = b'{"auths": {"r.test": {"auth": "dTpw"}}}'
NOT_JSON = b"not JSON"


class RecordingFiles(FilesOnDisk):
    """In-memory files that record each read."""

    def __init__(self, content: Mapping[str, bytes]) -> None:
        self.content = content
        self.seen: list[str] = []

    def exists(self, path: PurePath) -> bool:
        return str(path) in self.content

    def read(self, path: Path) -> bytes:
        self.seen.append(str(path))
        if str(path) not in self.content:
            raise FileNotFoundError(str(path))
        return self.content[str(path)]


def make_store(config: CliConfig, files: RecordingFiles) -> OciCredentialStore:
    def fail_if_called(name: str, domain: str) -> BasicCredential | None:
        raise AssertionError(f"{name} was asked about {domain}")

    return OciCredentialStore(config, STANDARD, fail_if_called, config_files=files)


def test_files_are_read_lazily_and_once(read_config: ReadConfig) -> None:
    files = RecordingFiles({str(path): AUTHS for path in STANDARD})
    store = make_store(read_config(""), files)
    assert files.seen == []
    for _ in range(2):
        assert store.find("r.test", "a/b").description == f"auths entry ({STANDARD[0]})"
    assert files.seen == [str(path) for path in STANDARD]


@pytest.mark.parametrize("block", ["", 'oci_credentials "other.test" {\n  username = "x"\n  password = "y"\n}\n'])
def test_disabled_discovery_reads_no_files(read_config: ReadConfig, block: str) -> None:
    files = RecordingFiles({str(path): AUTHS for path in STANDARD})
    forbidden = "oci_default_credentials {\n  discover_ambient_credentials = false\n}\n"
    assert make_store(read_config(forbidden + block), files).find("r.test", "a/b").credential is None
    assert files.seen == []


def test_configured_files_replace_default_paths(read_config: ReadConfig) -> None:
    text = 'oci_default_credentials {\n  docker_style_config_files = ["/own.json"]\n}\n'
    files = RecordingFiles({**{str(path): AUTHS for path in STANDARD}, "/own.json": b"{}"})
    assert make_store(read_config(text), files).find("r.test", "a/b").credential is None
    assert files.seen == ["/own.json"]


@pytest.mark.parametrize("content", [{}, {"/own.json": NOT_JSON}], ids=["missing", "broken"])
def test_unusable_configured_file_raises(read_config: ReadConfig, content: Mapping[str, bytes]) -> None:
    text = 'oci_default_credentials {\n  docker_style_config_files = ["/own.json"]\n}\n'
    with pytest.raises(NoAnswerError, match=r"/own\.json"):
        make_store(read_config(text), RecordingFiles(content)).find("r.test", "a/b")


def test_invalid_default_file_disables_all_default_files(
    read_config: ReadConfig,
) -> None:
    files = RecordingFiles({str(STANDARD[0]): AUTHS, str(STANDARD[1]): NOT_JSON})
    store = make_store(read_config(""), files)
    assert store.find("r.test", "a/b").credential is None
    assert str(STANDARD[1]) in store.load_files().warning


def test_catch_all_helper_can_be_excluded(read_config: ReadConfig) -> None:
    config = read_config('oci_default_credentials {\n  docker_credentials_helper = "any"\n}\n')
    store = make_store(config, RecordingFiles({str(STANDARD[0]): AUTHS}))
    assert store.find("new.test", "a/b", catch_all=False).credential is None
    assert store.find("r.test", "a/b", catch_all=False).credential is not None
