"""A project that locks one provider, and the releases that its registry can publish."""

import re
import shlex
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    WINDOWS,
    list_hashes,
    make_key,
    make_release,
    render_configuration,
    render_entry,
    render_header,
)
from fakes.git_commands import git, prepare_repository
from servers.https import HttpsServer, make_world_handler
from servers.installed import CommandResult, Lockwarden

from lockwarden.cli.interactive.review_setup import ReviewRun
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.audit.settings.user_settings import UserSettings
from lockwarden.core.values.platforms import Platform
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.releases import Release, build_registry_sites
from lockwarden.demo.transport import WorldTransport
from lockwarden.demo.world import Site, World
from lockwarden.tui.state.ports import Appearance

ADDRESS = "registry.terraform.io/acme/widget"
MIRROR_URL = "https://mirror.example.test/"
LOCKED = (LINUX, DARWIN)
PLANTED_ZH, PLANTED_H1 = "zh:" + "f" * 64, "h1:" + "A" * 43 + "="
UPGRADE = ("--upgrade", "widget")
REMOTE_MODULE = 'module "vpc" {\n  source = "acme/vpc/aws"\n}\n'


def make_releases(key_maker: KeyMaker) -> dict[str, Release]:
    key, other = make_key(key_maker, "publisher"), make_key(key_maker, "stranger")
    return {
        "old": make_release(key_maker, key, ADDRESS, "1.0.0"),
        "new": make_release(key_maker, key, ADDRESS, "1.1.0"),
        "newest": make_release(key_maker, key, ADDRESS, "2.0.0"),
        "old gadget": make_release(key_maker, key, "registry.terraform.io/acme/gadget", "1.0.0"),
        "new gadget": make_release(key_maker, key, "registry.terraform.io/acme/gadget", "1.1.0"),
        "old for tofu": make_release(key_maker, key, "registry.opentofu.org/acme/widget", "1.0.0"),
        "new for tofu": make_release(key_maker, key, "registry.opentofu.org/acme/widget", "1.1.0"),
        "old, darwin only": make_release(key_maker, key, ADDRESS, "1.0.0", platforms=[DARWIN]),
        "new, darwin only": make_release(key_maker, key, ADDRESS, "1.1.0", platforms=[DARWIN]),
        "linux only": make_release(key_maker, key, ADDRESS, "1.1.0", platforms=[LINUX]),
        "new, rebuilt": make_release(key_maker, key, ADDRESS, "1.1.0", rebuilt=PLATFORMS),
        "new, darwin replaced": make_release(key_maker, key, ADDRESS, "1.1.0", rebuilt=[DARWIN]),
        "new, linux replaced": make_release(key_maker, key, ADDRESS, "1.1.0", rebuilt=[LINUX]),
        "new, without windows": make_release(key_maker, key, ADDRESS, "1.1.0", platforms=LOCKED),
        "linux replaced": make_release(key_maker, key, ADDRESS, "1.0.0", rebuilt=[LINUX]),
        "old, other key": make_release(key_maker, other, ADDRESS, "1.0.0"),
        "new, other key": make_release(key_maker, other, ADDRESS, "1.1.0"),
        "newest, other key": make_release(key_maker, other, ADDRESS, "2.0.0"),
        "all replaced": make_release(key_maker, key, ADDRESS, "1.0.0", rebuilt=PLATFORMS),
        "darwin replaced": make_release(key_maker, key, ADDRESS, "1.0.0", rebuilt=[DARWIN]),
        "windows replaced": make_release(key_maker, key, ADDRESS, "1.0.0", rebuilt=[WINDOWS]),
    }


@dataclass
class Project:
    directory: Path
    releases: dict[str, Release]
    server: HttpsServer
    lockwarden: Lockwarden

    @property
    def lock_file(self) -> Path:
        return self.directory / LOCK_FILE

    def publish(
        self,
        *names: str,
        mirrored: Iterable[str] = (),
        sites: Iterable[tuple[str, Site]] = (),
        mirror_lists_hashes: bool = True,
    ) -> World:
        listed = {} if mirror_lists_hashes else dict.fromkeys(PLATFORMS)
        copies = [
            MirroredRelease(address=release.address, version=release.version, packages=release.packages, listed=listed)
            for release in map(self.releases.get, mirrored)
        ]
        registries = build_registry_sites(tuple(self.releases[name] for name in names))
        world = World.from_sites([*registries, build_mirror_site(MIRROR_URL, copies), *sites])
        self.server.serve(make_world_handler(world))
        return world

    def write(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text(text)

    def read_lock(self, root: str) -> str:
        return (self.directory / root / LOCK_FILE).read_text()

    def copy_package(self, name: str, mirror: Path, platform: str = LINUX, *, is_unpacked: bool = False) -> Path:
        """Put a release's package into a mirror or into `.terraform/providers`, and return its path."""
        release = self.releases[name]
        directory, archive = mirror / release.address, release.packages[platform].archive
        directory.mkdir(parents=True, exist_ok=True)
        if is_unpacked:
            ZipFile(BytesIO(archive)).extractall(directory / release.version / platform)
            for file in (directory / release.version / platform).iterdir():
                file.chmod(0o755)
            return directory / release.version / platform
        path = directory / f"terraform-provider-{release.name}_{release.version}_{platform}.zip"
        path.write_bytes(archive)
        return path

    def list_downloads(self) -> list[str]:
        """A request for only the first bytes of a package is no download."""
        whole = (request for request in self.server.journal.requests if "range" not in request.headers)
        return [request.path for request in whole if request.path.endswith(".zip")]

    def build_setup(self, world: World, *roots: str, paths: Iterable[str] = (), recursive: bool = False, **flags):
        """Connect the TUI to the real engine and files."""
        options = parse_audit_options(RawOptions(**flags), directory=self.directory, current=Platform.parse(LINUX))
        runtime = Runtime(
            environ=self.lockwarden.environment,
            now=lambda: datetime.now(UTC),
            cache_dir=None,
            transport=WorldTransport(world),
        )
        return ReviewRun(
            paths=tuple(map(Path, paths)) or tuple(self.directory / root / LOCK_FILE for root in roots or (".",)),
            recursive=recursive,
            runtime_for=lambda _: runtime,
            options=options,
            runtime=runtime,
            appearance=Appearance(),
            settings=UserSettings(),
        ).build_setup()

    def require(self, constraint: str, extra: str = "") -> None:
        (self.directory / "main.tf").write_text(render_configuration({"acme/widget": constraint}) + extra)

    def render(self, name: str, *extra: str, constraints: str = "", platforms: Iterable[str] = LOCKED) -> str:
        release = self.releases[name]
        return render_header() + render_entry(release, [*list_hashes(release, platforms), *extra], constraints)

    def commit(self) -> None:
        prepare_repository(self.directory)
        git(self.directory, "add", ".")
        git(self.directory, "commit", "-m", "Update")

    def run(self, command: str, *arguments: str, expected: int = 0) -> CommandResult:
        return self.lockwarden.run(command, "--platform", LINUX, *arguments, folder=self.directory, expected=expected)

    def check(self, *arguments: str, expected: int = 0) -> CommandResult:
        """Run `check` for Linux and for every locked platform."""
        return self.run("check", "--platform=auto", *arguments, expected=expected)

    def assert_fixed(self, text: str, *arguments: str) -> str:
        output = self.run("fix", *arguments).out
        assert self.lock_file.read_bytes().decode() == text
        self.assert_unchanged(*arguments, expected=0)
        return output

    def assert_unchanged(self, *arguments: str, expected: int = 1) -> str:
        before = self.lock_file.read_bytes()
        output = self.run("fix", *arguments, expected=expected).out
        assert self.lock_file.read_bytes() == before
        return output


def drop_zh(text: str) -> str:
    return "".join(line for line in text.splitlines(keepends=True) if '"zh:' not in line)


def render_rule(block: str, *settings: str) -> str:
    """Render a policy block that applies to every provider."""
    return "\n".join((f"{block} {{", 'providers = ["*/*/*"]', *settings, "}\n"))


def require_widget(constraint: str = "") -> str:
    return render_configuration({"acme/widget": constraint})


def list_codes(output: str) -> list[str]:
    """Return the codes of the errors and warnings in a text report."""
    return sorted(re.findall(r"^(?:error|warning)\[([\w-]+)\]", output, re.MULTILINE))


def list_hints(output: str) -> list[str]:
    """Return the hints in a text report or an error message."""
    return re.findall(r"^ *(?:= help|hint): (.*)", output, re.MULTILINE)


def list_commands(output: str, names: str = "upgrade|fix|lock|fill-mirror") -> list[list[str]]:
    """Return the arguments of the suggested commands."""
    return [shlex.split(command) for command in re.findall(rf"`lockwarden ((?:{names})\b[^`]*)`", output)]
