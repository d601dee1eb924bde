"""The gate's table with a second root. Each writer is asked to lock the Linux package of 1.1.0 in prod.

dev locks that release already. Its hashes must stop a replaced package, and nothing else.
"""

import asyncio
import os
import shutil
import subprocess
from dataclasses import dataclass
from itertools import product
from unittest.mock import patch

import pytest
from builders.conflicts import conflict_markers
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, list_hashes, render_entry, render_header
from end_to_end.fix.test_approved_builds import OWN, render_approval
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, Project, drop_zh, require_widget
from end_to_end.support.repositories.rule_changes import APPROVALS
from end_to_end.support.tui.tui_state import accept_all, audit_in_tui_state
from msgspec.structs import replace

from lockwarden import api
from lockwarden.core.commands.loading import Selection
from lockwarden.core.evidence.events import ignore_event
from lockwarden.core.review.mirrors.approval import lock_packages
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.demo.releases import Release
from lockwarden.demo.world import World
from lockwarden.tui.state.files import iter_reviews

DEV, PROD = f"dev/{LOCK_FILE}", f"prod/{LOCK_FILE}"
REPLACED = "new, linux replaced"
HONEST = [
    "agrees",
    "other platforms",
    "edited version",
    "leftover h1",
    "partial mirror",
    "approved build",
    "built later",
    "other registry",
    "unreadable",
]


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

    def call(self, function) -> None:
        with patch.dict(os.environ, self.project.lockwarden.environment):
            paths = [self.project.directory / root for root in self.selected]
            function(paths, api.Options(platforms=[LINUX], sources=self.sources))

    def open_tui(self):
        return self.project.build_setup(self.world, *self.selected, source=self.sources)

    def lock_only_macos(self) -> "Roots":
        self.project.write({PROD: render_header() + render_entry(self.served, [self.served.packages[DARWIN].h1])})
        return self

    def require_new_version(self) -> "Roots":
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


def add_in_tui(roots: Roots) -> None:
    accept_all(roots.lock_only_macos().open_tui(), roots.project.directory / PROD)


def approve_mirror_in_tui(roots: Roots) -> None:
    setup = roots.lock_only_macos().open_tui()
    reviews = list(iter_reviews(audit_in_tui_state(setup)))
    platforms = replace(setup.platforms, all_platforms=True)
    compared = asyncio.run(setup.mirrors().audit(reviews, setup.parse_source(MIRROR_URL), platforms, ignore_event))
    (review,) = (review for review in compared if review.lock_file.path.endswith(PROD))
    identical = [package for package in compare_mirror(review) if package.status is MirrorStatus.IDENTICAL]
    roots.project.write({PROD: lock_packages(review, identical).render_lock_file(setup.second_reader).decode()})


def fix_in_tui(roots: Roots) -> None:
    setup = roots.require_new_version().open_tui()
    selection = Selection(paths=tuple(map(str, setup.paths)))
    setup.fixes.save(asyncio.run(setup.fixes.preview(selection, setup.sources, setup.platforms)).changed)


def upgrade_pinned_root(roots: Roots) -> None:
    roots.project.write({"prod/main.tf": require_widget("1.0.0")})
    roots.run("upgrade", f"{ADDRESS}=1.1.0", "--edit-constraints")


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
WRITERS = COMMANDS | {
    "API add_hashes": lambda roots: roots.lock_only_macos().call(api.add_hashes),
    "TUI A": add_in_tui,
    "TUI mirror approval": approve_mirror_in_tui,
    "fix": lambda roots: roots.require_new_version().run("fix"),
    "fix hook": lambda roots: roots.require_new_version().run("fix", "--names-follow", paths=("prod/main.tf",)),
    "API fix": lambda roots: roots.require_new_version().call(api.fix),
    "TUI f": fix_in_tui,
    "upgrade --edit-constraints": upgrade_pinned_root,
}
SETTINGS = list(product(("zh", "h1"), ("origin", "mirror")))


def is_refused(case: str, scheme: str, source: str) -> bool:
    """Behind a mirror, dev's `h1` may belong to a platform that the mirror lacks."""
    return case == "replaced" and (scheme, source) != ("h1", "mirror")


@pytest.mark.parametrize("writer", WRITERS)
@pytest.mark.parametrize("is_selected", [False, True])
@pytest.mark.parametrize(("scheme", "source"), SETTINGS)
@pytest.mark.parametrize("case", ["replaced", *HONEST])
def test_writer_beside_a_second_root(project: Project, case, scheme, source, is_selected, writer) -> None:
    roots = prepare(project, case, scheme, source, is_selected=is_selected)
    WRITERS[writer](roots)
    if writer == "TUI mirror approval":
        source = "origin"  # The comparison always queries it.
    assert roots.accepts_linux is not is_refused(case, scheme, source)


@pytest.mark.needs("terraform")
@pytest.mark.parametrize(("scheme", "source"), SETTINGS)
@pytest.mark.parametrize("case", ["replaced", *HONEST])
def test_real_init_installs_only_what_the_gate_accepts(project: Project, case, scheme, source) -> None:
    roots = prepare(project, case, scheme, source)
    COMMANDS["lock"](roots)
    environment = dict(project.lockwarden.environment)
    if source == "mirror":
        project.write({"rc.tfrc": f'provider_installation {{\n  network_mirror {{ url = "{MIRROR_URL}" }}\n}}\n'})
        environment["TF_CLI_CONFIG_FILE"] = str(project.directory / "rc.tfrc")
    command = [shutil.which("terraform"), "init", "-lockfile=readonly"]
    init = subprocess.run(command, cwd=project.directory / "prod", env=environment, capture_output=True, check=False)
    assert init.returncode == is_refused(case, scheme, source), init.stderr
