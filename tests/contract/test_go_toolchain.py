"""The build information reader agrees with `go version -m`, which uses Go's own debug/buildinfo."""

import os
import subprocess
import zipfile
from pathlib import Path

import pytest
from builders.go_executables import build, executable, module
from fakes.git_commands import git
from msgspec.structs import replace

from lockwarden.core.authentication.archives.go_build_info import read_go_build
from lockwarden.core.values.go_builds import GoBuild

pytestmark = pytest.mark.needs("go")

GO_MOD = """\
module example.test/provider

go 1.18

require (
    example.test/plain v1.0.0
    example.test/forked v1.0.0
    example.test/local v1.0.0
)

replace example.test/forked => example.test/fork v1.1.0
replace example.test/local => ./local
"""
MAIN = """\
package main

import (
    _ "embed"
    _ "example.test/forked"
    _ "example.test/local"
    _ "example.test/plain"
)

//go:embed other-program
var other string

func main() { println(other) }
"""


def run_go(directory: Path, *arguments: str, **variables: str) -> str:
    """Run Go without a network. Its only module proxy is a directory."""
    offline = {"GOPROXY": (directory / "proxy").as_uri(), "GOSUMDB": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
    private = {"GOMODCACHE": str(directory / "modules"), "GOFLAGS": "-mod=mod -modcacherw"}
    environment = {**os.environ, **offline, **private, **variables}
    result = subprocess.run(["go", *arguments], cwd=directory / "src", env=environment, capture_output=True, text=True)
    assert result.returncode == 0, result.stderr
    return result.stdout


def publish(directory: Path, path: str, version: str, *, declares: str) -> None:
    versions = directory / "proxy" / path / "@v"
    versions.mkdir(parents=True)
    (versions / f"{version}.info").write_text(f'{{"Version": "{version}"}}')
    (versions / f"{version}.mod").write_text(f"module {declares}\n")
    with zipfile.ZipFile(versions / f"{version}.zip", "w") as archive:
        archive.writestr(f"{path}@{version}/go.mod", f"module {declares}\n")
        archive.writestr(f"{path}@{version}/library.go", "package library\n")


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("go")
    publish(directory, "example.test/plain", "v1.0.0", declares="example.test/plain")
    publish(directory, "example.test/fork", "v1.1.0", declares="example.test/forked")
    source = directory / "src"
    (source / "local").mkdir(parents=True)
    (source / "go.mod").write_text(GO_MOD)
    (source / "main.go").write_text(MAIN)
    (source / "local/go.mod").write_text("module example.test/local\n")
    (source / "local/library.go").write_text("package library\n")
    # The size of each copy is odd, so one of the sixteen is aligned wherever the linker puts the file.
    (source / "other-program").write_bytes(executable("dep decoy v1.0.0").ljust(129, b"\0") * 16)
    git(source, "init")
    git(source, "add", ".")
    git(source, "-c", "user.name=Test", "-c", "user.email=test@example.test", "commit", "-m", "Add")
    return directory


def parse_listing(listing: str) -> GoBuild:
    title, *lines = listing.splitlines()
    modules, settings, main_module = [], {}, ""
    for kind, *fields in filter(None, (line.split() for line in lines)):
        if kind == "mod":
            main_module = fields[0]
        elif kind == "dep":
            modules.append(module(*fields))
        elif kind == "=>":
            modules[-1] = replace(modules[-1], replacement=module(*fields))
        elif kind == "build":
            name, _, settings[name] = fields[0].partition("=")
    return build(
        *modules,
        go_version=title.rpartition(": go")[2],
        main_module=main_module,
        commit=settings["vcs.revision"],
        has_uncommitted_changes=settings["vcs.modified"] == "true",
    )


@pytest.mark.parametrize(
    "platform",
    [
        # These have the three file formats and both word sizes.
        "linux_amd64",
        "darwin_arm64",
        "windows_386",
        *(
            pytest.param(platform, marks=pytest.mark.thorough)
            for platform in ("windows_amd64", "linux_386", "linux_arm", "linux_arm64", "darwin_amd64", "freebsd_amd64")
        ),
    ],
)
def test_reader_agrees_with_go(program: Path, platform: str) -> None:
    system, architecture = platform.split("_")
    output = program / platform
    # Each platform compiles Go's runtime. That is faster without inlining, debug data and frequent garbage collection.
    options = ("-trimpath", "-ldflags=-s -w", "-gcflags=all=-l -dwarf=false")
    run_go(program, "build", *options, "-o", str(output), GOOS=system, GOARCH=architecture, GOGC="400")
    expected = parse_listing(run_go(program, "version", "-m", str(output)))
    assert [item.compiled.path for item in expected.modules] == ["example.test/fork", "./local", "example.test/plain"]
    with output.open("rb") as file:
        assert read_go_build(iter(lambda: file.read(4099), b"")) == expected
