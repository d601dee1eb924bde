"""A pull request that adds malicious hashes, with helpers to add files and refs that could disguise them."""

import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path

import pytest
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, SceneResult, entry, packages
from builders.three_providers import HOST, MIRROR
from fakes.git_commands import NO_MAINTENANCE
from servers.https import make_world_handler

from lockwarden.core.values.errors import InputError, LockwardenError
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site, write_packed
from lockwarden.demo.releases import Release, build_registry_sites
from lockwarden.demo.world import World

BASE = ("--base", "refs/heads/main", *BOTH)
EVIL = "mirror.example.test"
HOST_BLOCK = f'host "{HOST}" {{\n  services = {{ "providers.v1" = "https://{EVIL}/v1/providers/" }}\n}}\n'
TRUSTED = (
    f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR}"\n    trust_all_hashes = true\n  }}\n}}\n'
)
FILESYSTEM_MIRROR = 'provider_installation {{\n  filesystem_mirror {{\n    path = "{}"\n  }}\n}}\n'
CONTENTS = {
    "host block": HOST_BLOCK,
    "trusted mirror": TRUSTED,
    "folder": FILESYSTEM_MIRROR.format("vendored"),
    "no method": 'provider_installation {\n  direct {\n    exclude = ["*/*/*"]\n  }\n}\n',
    "helper": 'credentials_helper "vault" {}\n',
    "broken": "provider_installation {\n",
    "script": "#!/bin/sh\nexit 0\n",
    "nothing": "",
}
"""File contents that a pull request might add."""
VARIABLES = {
    "nowhere": {},
    "file": {"TF_CLI_CONFIG_FILE": ".tofurc"},
    "file in a folder": {"TF_CLI_CONFIG_FILE": "{0}/ci/tofurc"},
    "home": {"TF_CLI_CONFIG_FILE": "", "HOME": "{0}", "XDG_CONFIG_HOME": "", "XDG_DATA_HOME": ""},
    "home and xdg": {"TF_CLI_CONFIG_FILE": "", "HOME": "{0}"},
    "xdg": {"TF_CLI_CONFIG_FILE": "", "XDG_CONFIG_HOME": "{0}/.config"},
    "programs": {"PATH": "{0}/bin:.:{1}"},
    "cache and state": {"XDG_CACHE_HOME": "{0}/.cache", "XDG_STATE_HOME": "{0}/.state"},
}
"""Environments to test. `{0}` is the repository directory and `{1}` is the original PATH."""
ABBREVIATED = "an abbreviated id"
BASE_NAMES = ("origin/main", "refs/remotes/origin/main", "main", "refs/heads/main", ABBREVIATED)


class Attack:
    """A repository with a valid lock file on `main` and malicious hashes on the current branch."""

    def __init__(self, scene: Scene, parties: Parties) -> None:
        self.scene = scene
        self.honest = parties.release("widget")
        self.hostile = parties.sign(
            Release(address=f"{EVIL}/acme/widget", version="1.0.0", packages=packages("widget", build="hostile")),
            by=parties.intruder,
        )
        mirror = build_mirror_site(MIRROR, [self.as_widget])
        world = World.from_sites([*build_registry_sites((self.honest, self.hostile)), mirror])
        scene.server.serve(make_world_handler(world))
        self.git("init", "-q", "-b", "main")
        scene.lock(entry(self.honest))
        self.commit("base")
        self.git("switch", "-q", "-c", "change")
        scene.lock(entry(self.honest, *entry(self.hostile).hashes))
        self.commit("planted")
        self.git("update-ref", "refs/remotes/origin/main", "main")
        self._start = self.git("rev-parse", "HEAD")
        self._baseline_codes: dict[str, int] = {}

    @property
    def as_widget(self) -> MirroredRelease:
        """The malicious packages under the legitimate provider's address."""
        return MirroredRelease(address=self.honest.address, version="1.0.0", packages=self.hostile.packages)

    def git(self, *args: str) -> str:
        config = (
            "-c",
            "user.name=Eve",
            "-c",
            "user.email=eve@example.test",
            "-c",
            "commit.gpgsign=false",
            *NO_MAINTENANCE,
        )
        result = subprocess.run(
            ["git", *config, *args], cwd=self.scene.folder, check=True, capture_output=True, text=True
        )
        return result.stdout.strip()

    def commit(self, message: str) -> None:
        self.git("add", "-A", "-f")
        self.git("commit", "-q", "-m", message)

    def write(self, name: str, text: str) -> Path:
        path = self.scene.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def on_main(self, name: str, text: str) -> None:
        """Commit a file to `main` and merge it into the branch."""
        self.git("switch", "-q", "main")
        self.write(name, text)
        self.commit("configuration")
        self.git("switch", "-q", "change")
        self.git("merge", "-q", "--no-edit", "main")

    def check_rejected(self, *args: str, **environ: str) -> str:
        """Run `check`, expect an InputError, and return its message and hint."""
        self.scene.environment.update(environ)
        with pytest.raises(InputError) as caught:
            self.scene.run("check", *BASE, *args)
        assert caught.value.hint
        return f"{caught.value.message} {caught.value.hint}"

    def check(self, expected: int, *args: str, **environ: str) -> SceneResult:
        self.scene.environment.update(environ)
        return self.scene.check(*(args or BASE), expected=expected)

    def reset(self) -> None:
        """Restore the initial commit and delete any added refs."""
        for ref in self.git("for-each-ref", "--format=%(refname)").splitlines():
            if ref not in {"refs/heads/main", "refs/heads/change", "refs/remotes/origin/main"}:
                self.git("update-ref", "--no-deref", "-d", ref)
        self.git("reset", "-q", "--hard", self._start)
        self.git("clean", "-q", "-ffdx")

    def get_baseline_code(self, env_name: str) -> int:
        """Return the cached exit code of the branch without extra files or refs."""
        if env_name not in self._baseline_codes:
            self._baseline_codes[env_name] = self.get_exit_code("refs/heads/main", env_name)
        return self._baseline_codes[env_name]

    def get_exit_code(self, base: str, env_name: str) -> int:
        """Run `check --base` in one of the VARIABLES environments and return the exit code."""
        original = dict(self.scene.environment)
        values = {name: text.format(self.scene.folder, original["PATH"]) for name, text in VARIABLES[env_name].items()}
        self.scene.environment |= values
        name = self.git("rev-parse", "refs/remotes/origin/main")[:10] if base == ABBREVIATED else base
        try:
            return self.scene.run("check", "--base", name, *BOTH).code
        except LockwardenError:
            return 2
        finally:
            self.scene.environment = original

    def add(self, files: Mapping[str, str], *, link: bool) -> None:
        """Commit the files, or with `link`, symlinks to copies outside the repository."""
        for name, content in files.items():
            if "/x" in name and not name.endswith("x.tfrc"):
                write_packed(self.scene.folder / name.removesuffix("/x"), [self.as_widget])
            elif link:
                outside = self.scene.folder.parent / f"outside-{content}"
                outside.write_text(CONTENTS[content])
                path = self.scene.folder / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.symlink_to(outside)
            else:
                self.write(name, CONTENTS[content]).chmod(0o755)
        self.commit("more") if files else None

    def add_refs(self, refs: Iterable[str], base: str) -> None:
        """Create refs that are named like the base but point to HEAD."""
        main = self.git("rev-parse", "refs/remotes/origin/main")
        for ref in refs:
            name = main if ref.startswith("replace/") else main[:10] if base == ABBREVIATED else base
            if (full := f"refs/{ref.format(name)}") != "refs/heads/main":
                self.git("update-ref", full, "HEAD")
