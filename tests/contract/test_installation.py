"""Pinned installs are complete and do not depend on what upstream has released since."""

import hashlib
import os
import re
import runpy
import subprocess
import sys
import tomllib
import zipfile
from importlib import metadata
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from lockwarden.cli.start import main

ROOT = Path(__file__).parents[2]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
OPTIONAL = [requirement for extra in PROJECT["optional-dependencies"].values() for requirement in extra]
PINNED_INSTALL = re.compile(r" install (?!.*--dry-run)(--.*?) (?:--requirement|-r) ")


def read_recipes() -> dict[str, str]:
    """Return the text of each file that installs a requirements file, with continued lines joined."""
    patterns = ("Makefile", "Dockerfile", "action.yml", "scripts/*.sh", "*.md", "docs/**/*.md")
    texts = {
        str(path.relative_to(ROOT)): re.sub(r"\\\n\s*", "", path.read_text(encoding="utf-8"))
        for pattern in patterns
        for path in ROOT.glob(pattern)
    }
    return {name: text for name, text in texts.items() if PINNED_INSTALL.search(text)}


def read_pins(filename: str, **platform: str) -> dict[str, str]:
    """Return the version pinned for each package, by default for the current platform."""
    text = (ROOT / "requirements" / filename).read_text(encoding="utf-8")
    pins = map(Requirement, re.findall(r"^(\w.*) \\$", text, re.MULTILINE))
    return {
        pin.name: str(pin.specifier).removeprefix("==")
        for pin in pins
        if pin.marker is None or pin.marker.evaluate(platform)
    }


def write_wheel(directory: Path, name: str, version: int, header: str) -> str:
    """Write an empty wheel and return the requirement line that pins it."""
    path = directory / f"{name}-{version}-py3-none-any.whl"
    info = f"{name}-{version}.dist-info"
    with zipfile.ZipFile(path, "w") as wheel:
        wheel.writestr(f"{info}/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n{header}\n")
        wheel.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr(f"{info}/RECORD", "")
    return f"{name}=={version} --hash=sha256:{hashlib.sha256(path.read_bytes()).hexdigest()}\n"


def test_every_recipe_skips_the_resolver_and_runs_pip_check() -> None:
    recipes = read_recipes()
    assert {"Makefile", "Dockerfile", "action.yml", "scripts/venv.sh"} < set(recipes)
    for name, text in recipes.items():
        installs = PINNED_INSTALL.findall(text)
        assert all({"--no-deps", "--require-hashes"} <= set(options.split()) for options in installs), name
        # The action installs in every run, so test_action_install.py runs its `pip check` instead.
        if name != "action.yml":
            assert len(re.findall(r"\bpip\b.* check$", text, re.MULTILINE)) >= len(installs), name


def test_newer_release_of_dependency_with_extra_is_ignored(tmp_path: Path) -> None:
    requirements, target = tmp_path / "requirements.txt", tmp_path / "installed"
    requirements.write_text(
        write_wheel(tmp_path, "app", 1, "Requires-Dist: library[links]")
        + write_wheel(tmp_path, "library", 1, "Provides-Extra: links")
    )
    write_wheel(tmp_path, "library", 2, "Provides-Extra: links")
    (options,) = PINNED_INSTALL.findall(read_recipes()["scripts/venv.sh"])

    result = subprocess.run(
        [sys.executable, "-I", "-m", "pip", "install", *options.split(), "-r", requirements, "--target", target],
        env={**os.environ, "PIP_NO_INDEX": "1", "PIP_FIND_LINKS": tmp_path.as_uri()},
        capture_output=True,
        text=True,
        timeout=120,
    )

    assert result.returncode == 0, result.stderr
    assert sorted(path.name for path in target.iterdir()) == ["app-1.dist-info", "library-1.dist-info"]


@pytest.mark.parametrize(("filename", "optional"), [("run.txt", []), ("dev.txt", OPTIONAL)])
def test_pins_satisfy_all_dependencies_including_extras(filename: str, optional: list[str]) -> None:
    """`pip check` does not follow extras such as markdown-it-py[linkify]."""
    pins = read_pins(filename)
    pending = [(text, "") for text in (*PROJECT["dependencies"], *optional)]
    visited = set()
    while pending:
        text, parent_extra = pending.pop()
        requirement = Requirement(text)
        if text in visited or (requirement.marker and not requirement.marker.evaluate({"extra": parent_extra})):
            continue
        visited.add(text)
        assert pins[canonicalize_name(requirement.name)] in requirement.specifier, text
        children = metadata.requires(requirement.name) or []
        pending += [(child, extra) for child in children for extra in ("", *requirement.extras)]


def test_runtime_pins_are_the_tested_versions_without_development_tools() -> None:
    runtime = read_pins("run.txt")
    assert runtime.items() <= read_pins("dev.txt").items()
    assert runtime.keys().isdisjoint({"dask", "mkdocs", "mypy"})


@pytest.mark.parametrize("filename", ["run.txt", "dev.txt"])
def test_intel_macs_get_a_cryptography_release_with_a_wheel(filename: str) -> None:
    version = read_pins(filename, sys_platform="darwin", platform_machine="x86_64")["cryptography"]
    assert int(version.partition(".")[0]) < 49


def test_every_imported_package_is_declared() -> None:
    statement = re.compile(r"^ *(?:from (\w+)[\w.]* import |import (\w+)[\w.]*(?: as \w+)?(?: +#.*)?$)", re.MULTILINE)
    modules = {
        match[1] or match[2]
        for package in ("cli", "core", "demo", "tui")
        for path in (ROOT / package).rglob("*.py")
        for match in statement.finditer(path.read_text(encoding="utf-8"))
    } - {"lockwarden", *sys.stdlib_module_names}
    distributions = {"gnupg": "python-gnupg", "hcl2": "python-hcl2", "yaml": "PyYAML"}
    imported = {canonicalize_name(distributions.get(module, module)) for module in modules}

    assert "httpx" in imported
    assert imported <= {canonicalize_name(Requirement(text).name) for text in (*PROJECT["dependencies"], *OPTIONAL)}


def test_windows_gets_one_line_that_points_to_wsl(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "platform", "win32")
        exit_code = main()

    (line,) = capsys.readouterr().err.splitlines()
    assert exit_code == 2
    assert "WSL" in line


def test_hook_on_windows_says_how_to_skip_every_hook(capsys: pytest.CaptureFixture[str]) -> None:
    hooks = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text(encoding="utf-8"))
    for hook in hooks:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(sys, "platform", "win32")
            patch.setattr(sys, "argv", hook["entry"].split())
            assert main() == 2
        command = 'setx SKIP "{}"'.format(",".join(hook["id"] for hook in hooks))
        assert command in capsys.readouterr().err
        assert command in (ROOT / "docs/hooks.md").read_text(encoding="utf-8")


def test_api_on_windows_points_to_wsl() -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "platform", "win32")
        with pytest.raises(ImportError, match="WSL"):
            runpy.run_path(str(ROOT / "src/lockwarden/api/__init__.py"))
