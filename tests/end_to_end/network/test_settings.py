"""Tests for the user settings file: default sources and platforms, errors, trust and themes."""

import hashlib
from pathlib import Path

import pytest
from builders.three_providers import MIRROR
from fakes.git_commands import git
from servers.https import HttpsServer
from servers.installed import COMMAND_TIMEOUT, Lockwarden

OFFLINE = ("check", "--offline", "--no-cache")
LIGHT_BACKGROUND = b"48;2;244;245;250"


@pytest.fixture
def settings(lockwarden: Lockwarden) -> Path:
    """The path of the user settings file."""
    file = Path(lockwarden.environment["XDG_CONFIG_HOME"]) / "lockwarden" / "settings.toml"
    file.parent.mkdir(parents=True)
    return file


def test_use_of_settings_is_reported_in_every_format(lockwarden: Lockwarden, folder: Path, settings: Path) -> None:
    settings.write_text('sources = ["direct"]\nplatforms = ["linux_amd64"]\n')
    digest = hashlib.sha256(settings.read_bytes()).hexdigest()
    expected = f"sources and platforms from user settings {settings} (sha256:{digest[:12]})"
    reports = [f"--report={fmt}:{folder}/report.{fmt}" for fmt in ("json", "markdown", "sarif", "junit")]
    text = lockwarden.run(*OFFLINE, *reports, folder=folder, expected=3).out
    assert expected in text
    assert digest[:12] in (folder / "report.markdown").read_text()
    for fmt in ("json", "sarif", "junit"):
        assert digest in (folder / f"report.{fmt}").read_text(), fmt

    report = lockwarden.run(*OFFLINE, "--source=direct", "--format=json", folder=folder, expected=3).report
    assert report["configuration"]["settings"] == {
        "path": str(settings),
        "digest": f"sha256:{digest}",
        "sources": False,
        "platforms": True,
    }
    explicit = ("--source=direct", "--platform=linux_amd64", "--format=json")
    assert "settings" not in lockwarden.run(*OFFLINE, *explicit, folder=folder, expected=3).report["configuration"]


def test_bundle_records_sources_from_settings(
    lockwarden: Lockwarden, served: HttpsServer, folder: Path, settings: Path, tmp_path: Path
) -> None:
    settings.write_text(f'sources = ["direct", "{MIRROR}"]\n')
    bundle, check_args = tmp_path / "made.bundle", ("check", "--format=json", "--evidence")
    lockwarden.run("bundle", "-o", bundle, folder=folder, expected=0)
    settings.write_text('sources = ["direct"]\nplatforms = ["linux_arm"]\n')
    result = lockwarden.run(*check_args, bundle, folder=folder, expected=3)
    assert [source["id"] for source in result.report["sources"]] == ["direct", "mirror.example.test"]
    assert result.report["configuration"] is None, "neither these sources nor the platforms are those of the settings"
    settings.write_text("source = []\n")
    assert f"{settings}:1: error: " in lockwarden.run("bundle", "-o", bundle, folder=folder, expected=2).err


def test_invalid_settings_exit_2(lockwarden: Lockwarden, folder: Path, settings: Path) -> None:
    settings.write_text("# mine\nsource = []\n")
    result = lockwarden.run(*OFFLINE, folder=folder, expected=2)
    assert result.err.startswith(f"{settings}:2: error: source: ")
    assert "did you mean sources?" in result.err
    settings.write_text('theme = "lite"\n[keys]\n"review.write" = "space"\n')
    result = lockwarden.run("settings", "--path", folder=folder, expected=2)
    assert result.err == f"{settings}:1: error: theme: unknown theme “lite”\n  hint: did you mean light?\n"
    settings.write_text('[keys]\n"review.write" = "space"\n')
    result = lockwarden.run("settings", "--path", folder=folder, expected=2)
    assert result.err.startswith(f"{settings}:2: error: keys.review.write: ")
    assert "review.decide" in result.err
    assert result.out == f"{settings}\n"
    assert lockwarden.run("settings", folder=folder).out.startswith("# Lockwarden settings")


@pytest.mark.parametrize("placement", ["in it", "by a link"])
def test_settings_inside_reviewed_repository_are_ignored(
    lockwarden: Lockwarden, folder: Path, settings: Path, placement: str
) -> None:
    git(folder, "init", "--quiet")
    inside = folder / "lockwarden"
    inside.mkdir()
    (inside / "settings.toml").write_text("source = []\n")
    if placement == "by a link":
        settings.symlink_to(inside / "settings.toml")
        extra = {}
    else:
        extra = {"XDG_CONFIG_HOME": str(folder)}
    result = lockwarden.run(*OFFLINE, folder=folder, expected=3, **extra)
    assert "inside the working tree" in result.err
    assert "settings.toml" not in result.out


def test_theme_follows_terminal_background_unless_set(lockwarden: Lockwarden, folder: Path, settings: Path) -> None:
    args = ("--offline", "--no-cache")
    reply = b"\x1b]11;rgb:ffff/ffff/ffff\x1b\\"
    # The TUI does not wait for the terminal's reply, so send it in advance.
    with lockwarden.in_terminal(*args, folder=folder, typed=reply, COLORTERM="truecolor") as terminal:
        terminal.wait_for(LIGHT_BACKGROUND, seconds=COMMAND_TIMEOUT)
        assert b"\x1b]11;?\x1b\\" in terminal.shown
        terminal.press(reply.replace(b"ffff", b"0000") + b"q")  # a late reply is not treated as key presses
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 3
    settings.write_text('theme = "dark"\n')
    light = (*args, "--theme=light")
    with lockwarden.in_terminal(*light, folder=folder, COLORTERM="truecolor", LOCKWARDEN_THEME="nord") as terminal:
        terminal.wait_for(LIGHT_BACKGROUND, seconds=COMMAND_TIMEOUT)
        assert b"\x1b]11;?" not in terminal.shown
