"""The gate's table with a second root. Each writer is asked to lock the Linux package of 1.1.0 in prod.

dev locks that release already. Its hashes must stop a replaced package, and nothing else.
"""

import asyncio
import shutil
import subprocess
from itertools import product

import pytest
from end_to_end.support.commands.write_gate import COMMANDS, PROD, Roots, prepare
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, Project, require_widget
from end_to_end.support.tui.tui_state import accept_all, audit_in_tui_state
from msgspec.structs import replace

from lockwarden import api
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.review.mirrors.approval import lock_packages
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.tui.state.files import iter_reviews

pytestmark = pytest.mark.for_coverage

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
