"""The commands that pass the write gate, two roots to run them in, and the hashes that a lock file then accepts."""

import os
import re
from dataclasses import dataclass
from unittest.mock import patch

from builders.conflicts import conflict_markers
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, list_hashes, render_entry, render_header
from end_to_end.support.mirrors.own_builds import OWN, render_approval
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, Project, drop_zh, require_widget
from end_to_end.support.repositories.rule_changes import APPROVALS

from lockwarden import api
from lockwarden.demo.releases import Release
from lockwarden.demo.world import World

DEV, PROD = f"dev/{LOCK_FILE}", f"prod/{LOCK_FILE}"
REPLACED = "new, linux replaced"


def read_accepted_hashes(project: Project) -> set[str]:
    text = project.lock_file.read_text()
    if "<<<<<<<" in text:
        return set()  # `init` rejects the file.
    hashes = set(re.findall(r'"((?:h1|zh):[^"]+)"', text))
    assert hashes, "an entry without hashes accepts any package"
    return hashes


@dataclass
class Roots:
    project: Project
    served: Release
    world: World
    sources: tuple[str, ...]
    selected: tuple[str, ...]

    def run(self, *arguments: str, paths: tuple[str, ...] = ()):
        options = [f"--platform={LINUX}", *(f"--source={source}" for source in self.sources)]
        words = (arguments[0], *options, *arguments[1:], *(paths or self.selected))
        return self.project.lockwarden.run(*words, folder=self.project.directory)

    def call(self, function):
        with patch.dict(os.environ, self.project.lockwarden.environment):
            paths = [self.project.directory / root for root in self.selected]
            return function(paths, api.Options(platforms=[LINUX], sources=self.sources))

    def open_tui(self):
        return self.project.build_setup(self.world, *self.selected, source=self.sources)

    def lock_only_macos(self) -> Roots:
        self.project.write({PROD: render_header() + render_entry(self.served, [self.served.packages[DARWIN].h1])})
        return self

    def require_new_version(self) -> Roots:
        self.project.write({"prod/main.tf": require_widget("1.1.0")})
        return self

    @property
    def accepts_linux(self) -> bool:
        text = self.project.read_lock("prod")
        return "<<<<<<<" not in text and any(hash_ in text for hash_ in self.served.packages[LINUX].hashes)


def prepare(project: Project, case: str, scheme: str = "zh", source: str = "origin", *, is_selected=False) -> Roots:
    releases = project.releases
    # A mirror does not serve this fixture's unusual manifest, so its checksum would look like a package's.
    (manifest,) = set(list_hashes(releases["new"], [])) - {package.zh for package in releases["new"].packages.values()}
    served = mirrored = "new"
    dev = project.render("new")
    match case:
        case "replaced":
            served = mirrored = REPLACED
        case "other platforms":
            dev = project.render("new", platforms=[WINDOWS])
        case "edited version":
            dev = project.render("old").replace("1.0.0", "1.1.0")
        case "leftover h1":
            dev = project.render("new", releases["old"].packages[LINUX].h1, platforms=[DARWIN])
        case "partial mirror":
            mirrored, dev = "new, without windows", project.render("new", platforms=[DARWIN, WINDOWS])
        case "approved build":
            dev = project.render("new", releases[OWN].packages[LINUX].h1, platforms=[DARWIN])
        case "built later":
            dev = project.render("new, darwin only", platforms=[DARWIN])
        case "other registry":
            dev = project.render("new, rebuilt").replace("terraform.io", "opentofu.org")
        case "unreadable":
            dev = project.render("new, rebuilt") + "}"
    dev = dev.replace(f'    "{manifest}",\n', "")
    if scheme == "h1":
        dev = drop_zh(dev)

    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    prod = drop_zh(project.render("old", platforms=[LINUX]))
    project.write({DEV: dev, PROD: prod, "dev/main.tf": require_widget(), "prod/main.tf": require_widget()})
    world = project.publish("old", served, "new for tofu", mirrored=["old", mirrored])
    sources = {"origin": (), "mirror": (MIRROR_URL,)}[source]
    roots = Roots(project, releases[served], world, sources, ("prod", "dev")[: 1 + is_selected])
    if case == "approved build":
        project.write({APPROVALS: render_approval(roots, version="1.1.0")})
    project.commit()
    return roots


def resolve(roots: Roots):
    ours = roots.project.read_lock("prod").removeprefix(render_header())
    theirs = render_entry(roots.served, [roots.served.packages[LINUX].h1])
    roots.project.write({PROD: render_header() + conflict_markers(ours, theirs)})
    return roots.run("resolve", "--write")


COMMANDS = {
    "lock": lambda roots: roots.lock_only_macos().run("lock"),
    "upgrade": lambda roots: roots.run("upgrade", ADDRESS),
    "resolve": resolve,
}
