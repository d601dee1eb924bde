"""Loading the CLI configuration from disk."""

import os
from pathlib import Path

import pytest

from lockwarden.core.sources.cli_config.credentials.oci_credentials import read_container_files
from lockwarden.core.sources.cli_config.loading import MAX_FILES, load_cli_config
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.reading import MAX_BYTES
from lockwarden.core.sources.cli_config.parser.settings import CliConfig
from lockwarden.core.values.errors import CliConfigError
from lockwarden.core.values.platforms import Platform

TOKEN = 'credentials "{}" {{ token = "t" }}\n'


def load(home: Path, **environ: str) -> CliConfig:
    environment = ClientEnvironment(
        environ={"HOME": str(home), **environ},
        account_home="",
        platform=Platform("linux", "amd64"),
        directory=str(home),
    )
    return load_cli_config(environment)


def write(path: Path, text: str = "") -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    return path


def format_diagnostics(config: CliConfig) -> list[str]:
    return [f"{diagnostic.severity} {diagnostic}" for diagnostic in config.diagnostics]


def test_config_directory_loads_in_name_order_after_main_file(tmp_path: Path) -> None:
    main = write(tmp_path / ".tofurc")
    directory = tmp_path / ".terraform.d"
    config_names = ["B.tfrc", "a.tfrc", "b.tfrc.json", "é.tfrc", ".tfrc"]
    for name in [*config_names, "c.rc", "d.tfrc.bak", "e.json", "tfrc"]:
        write(directory / name, "{}" if name.endswith("json") else "")
    (directory / "plugins").mkdir()
    names = [".tfrc", "B.tfrc", "a.tfrc", "b.tfrc.json", "é.tfrc"]
    assert load(tmp_path).files == (str(main), *(str(directory / name) for name in names))


def test_relative_config_file_variable_skips_config_directory(tmp_path: Path) -> None:
    write(tmp_path / ".terraform.d/a.tfrc", "x")
    config_file = write(tmp_path / "mine.rc")
    assert load(tmp_path, TF_CLI_CONFIG_FILE="mine.rc").files == (str(config_file),)


def test_null_device_is_an_empty_config(tmp_path: Path) -> None:
    config = load(tmp_path, TF_CLI_CONFIG_FILE=os.devnull)
    assert (config.files, config.diagnostics) == ((os.devnull,), ())


def test_missing_config_has_no_diagnostics(tmp_path: Path) -> None:
    config = load(tmp_path)
    assert (config.files, config.diagnostics) == ((), ())
    write(tmp_path / ".terraform.d", "a file")
    assert load(tmp_path).diagnostics == ()


def test_syntax_error_does_not_stop_other_files_loading(tmp_path: Path) -> None:
    main = write(tmp_path / ".tofurc", "provider_installation {\n  direct {\n")
    write(tmp_path / ".terraform.d/a.tfrc", TOKEN.format("a.test"))
    config = load(tmp_path)
    assert format_diagnostics(config) == [f"error {main}:2: unclosed block"]
    assert [credential.label for credential in config.credentials] == ["a.test"]
    with pytest.raises(CliConfigError) as caught:
        config.raise_for_errors()
    assert caught.value.message == f"{main}:2: unclosed block"
    assert "}" in caught.value.hint


def test_unreadable_file_is_reported(tmp_path: Path) -> None:
    loop = tmp_path / ".terraform.d/loop.tfrc"
    loop.parent.mkdir()
    loop.symlink_to(loop)
    config = load(tmp_path)
    (diagnostic,) = config.diagnostics
    assert diagnostic.unreadable
    assert diagnostic.origin.name == str(loop)


def test_unopenable_main_file_warns(tmp_path: Path) -> None:
    loop = tmp_path / ".tofurc"
    loop.symlink_to(loop)
    assert load(tmp_path).files == ()
    looped = load(tmp_path, TF_CLI_CONFIG_FILE=str(loop))
    assert format_diagnostics(looped)[0].startswith(f"warning {loop}: cannot open")
    missing = load(tmp_path, TF_CLI_CONFIG_FILE="nope/x")
    (warning,) = format_diagnostics(missing)
    assert warning.startswith(f"warning {tmp_path}/nope/x: ")
    assert "TF_CLI_CONFIG_FILE" in warning
    invalid = load(tmp_path, TF_CLI_CONFIG_FILE="a\0b")
    assert "invalid path" in format_diagnostics(invalid)[0]
    assert missing.raise_for_errors() is missing


def test_directories_and_pipes_are_rejected_without_blocking(tmp_path: Path) -> None:
    (tmp_path / ".tofurc").mkdir()
    pipe = tmp_path / ".terraform.d/pipe.tfrc"
    pipe.parent.mkdir()
    os.mkfifo(pipe)
    assert format_diagnostics(load(tmp_path)) == [
        f"error {tmp_path}/.tofurc: expected a configuration file, but the path is a directory",
        f"error {pipe}: expected a configuration file, but the path is not a regular file",
    ]


def test_size_and_number_of_files_are_limited(tmp_path: Path) -> None:
    main = write(tmp_path / ".tofurc", "#" * (MAX_BYTES + 1))
    directory = tmp_path / ".terraform.d"
    for number in range(MAX_FILES + 1):
        write(directory / f"{number}.tfrc")
    too_large, too_many = format_diagnostics(load(tmp_path))
    assert too_large.startswith(f"error {main}:1: ")
    assert f"{MAX_BYTES} bytes" in too_large
    assert too_many.startswith(f"error {directory}: ")
    assert f" {MAX_FILES} " in too_many


def test_unreadable_directory_is_reported(tmp_path: Path) -> None:
    directory = tmp_path / ".terraform.d"
    directory.symlink_to(directory)
    (message,) = format_diagnostics(load(tmp_path))
    assert message.startswith(f"error {directory}: ")


@pytest.mark.parametrize("text", ['plugin_cache_dir = "/nonexistent/cache"', 'plugin_cache_dir = "~/cache"'])
def test_missing_plugin_cache_is_reported(tmp_path: Path, text: str) -> None:
    main = write(tmp_path / ".tofurc", text)
    (diagnostic,) = load(tmp_path).diagnostics
    assert (diagnostic.origin.name, diagnostic.origin.line, diagnostic.unreadable) == (str(main), 1, False)
    assert "No such file or directory" in diagnostic.message
    assert "~" in diagnostic.hint


def test_plugin_cache_error_names_its_variable(tmp_path: Path) -> None:
    write(tmp_path / ".tofurc", f'plugin_cache_dir = "{tmp_path}"')
    assert load(tmp_path).diagnostics == ()
    (diagnostic,) = load(tmp_path, TF_PLUGIN_CACHE_DIR="a\0b").diagnostics
    assert str(diagnostic.origin) == "the environment variable TF_PLUGIN_CACHE_DIR"
    assert "invalid path" in diagnostic.message


def test_container_files_are_read_from_configured_paths(tmp_path: Path) -> None:
    good = write(tmp_path / "good.json", '{"credsStore": "s"}')
    broken = write(tmp_path / "broken.json", "{")
    huge = write(tmp_path / "huge.json", " " * (MAX_BYTES + 1))
    missing = tmp_path / "missing.json"

    def load_with(*files: Path) -> CliConfig:
        listed = ", ".join(f'"{file}"' for file in files)
        write(tmp_path / ".tofurc", f"oci_default_credentials {{ docker_style_config_files = [{listed}] }}")
        return load(tmp_path)

    standard = [missing, good]
    assert [file.path for file in read_container_files(load(tmp_path), standard).files] == [str(good)]
    assert read_container_files(load_with(), standard).files == ()
    assert [file.store for file in read_container_files(load_with(good), []).files] == ["s"]
    failed = read_container_files(load_with(good, missing, broken, tmp_path, huge), [])
    assert failed.files == ()
    expected = {missing: "not exist", broken: "JSON", tmp_path: "a directory", huge: f"{MAX_BYTES} bytes"}
    for error, (path, term) in zip(failed.error.split("; "), expected.items(), strict=True):
        assert str(path) in error
        assert term in error
    write(tmp_path / ".tofurc")
    warned = read_container_files(load(tmp_path), [good, good / "x", broken])
    assert (warned.files, warned.error) == ((), "")
    assert f"{good}/x: Not a directory; {broken} " in warned.warning
    write(tmp_path / ".tofurc", "oci_default_credentials { discover_ambient_credentials = false }")
    assert read_container_files(load(tmp_path), [broken]).warning == ""


def test_overlong_home_path_is_reported(tmp_path: Path) -> None:
    (warning, error) = load(tmp_path / ("x" * 5000)).diagnostics
    assert "file: File name too long" in warning.message
    assert "directory: File name too long" in error.message


def test_device_other_than_devnull_is_rejected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "devnull", str(tmp_path / "nothing"))
    assert format_diagnostics(load(tmp_path, TF_CLI_CONFIG_FILE="/dev/null")) == [
        "error /dev/null: expected a configuration file, but the path is not a regular file"
    ]
