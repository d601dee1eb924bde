"""The gate's table with a second root. Each writer is asked to lock the Linux package of 1.1.0 in prod.

dev locks that release already. Its hashes must stop a replaced package, and nothing else.
"""

import asyncio
import shutil
import subprocess
from itertools import product
from typing import NamedTuple

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.commands.write_gate import COMMANDS, PROD, Roots, prepare
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, Project, list_codes, require_widget
from end_to_end.support.tui.tui_state import accept_all, audit_in_tui_state
from msgspec.structs import replace

from lockwarden import api
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.mirrors.approval import lock_packages
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.tui.render.run_result import build_run_result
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


class Outcome(NamedTuple):
    exit_code: int
    codes: set[str]


def read_command(result) -> Outcome:
    return Outcome(result.code, set(list_codes(result.out + result.err)))


def read_api(result) -> Outcome:
    return Outcome(result.exit_code, {item.code.value for item in result.findings})


def read_run(run) -> Outcome:
    return Outcome(run.exit_code, set(list_codes(render_text_report(run))))


def read_tui(roots: Roots) -> Outcome:
    """Return what the TUI shows once it has reloaded the files."""
    setup = roots.project.build_setup(roots.world, *roots.selected, source=roots.sources, platform=[LINUX, "auto"])
    return read_run(build_run_result(audit_in_tui_state(setup), setup))


def add_in_tui(roots: Roots) -> Outcome:
    accept_all(roots.lock_only_macos().open_tui(), roots.project.directory / PROD)
    return read_tui(roots)


def approve_mirror_in_tui(roots: Roots) -> Outcome:
    setup = roots.lock_only_macos().open_tui()
    reviews = list(iter_reviews(audit_in_tui_state(setup)))
    platforms = replace(setup.platforms, all_platforms=True)
    compared = asyncio.run(setup.mirrors().audit(reviews, setup.parse_source(MIRROR_URL), platforms, ignore_event))
    (review,) = (review for review in compared if review.lock_file.path.endswith(PROD))
    identical = [package for package in compare_mirror(review) if package.status is MirrorStatus.IDENTICAL]
    roots.project.write({PROD: lock_packages(review, identical).render_lock_file(setup.second_reader).decode()})
    return read_tui(roots)


def fix_in_tui(roots: Roots) -> Outcome:
    setup = roots.require_new_version().open_tui()
    selection = Selection(paths=tuple(map(str, setup.paths)))
    preview = asyncio.run(setup.fixes.preview(selection, setup.sources, setup.platforms))
    setup.fixes.save(preview.changed)
    return read_run(preview.run)


def upgrade_pinned_root(roots: Roots) -> Outcome:
    roots.project.write({"prod/main.tf": require_widget("1.0.0")})
    return read_command(roots.run("upgrade", f"{ADDRESS}=1.1.0", "--edit-constraints"))


def run_fix_hook(roots: Roots) -> Outcome:
    return read_command(roots.require_new_version().run("fix", "--names-follow", paths=("prod/main.tf",)))


WRITERS = {
    "lock": lambda roots: read_command(COMMANDS["lock"](roots)),
    "upgrade": lambda roots: read_command(COMMANDS["upgrade"](roots)),
    "resolve": lambda roots: read_command(COMMANDS["resolve"](roots)),
    "API add_hashes": lambda roots: read_api(roots.lock_only_macos().call(api.add_hashes)),
    "TUI A": add_in_tui,
    "TUI mirror approval": approve_mirror_in_tui,
    "fix": lambda roots: read_command(roots.require_new_version().run("fix")),
    "fix hook": run_fix_hook,
    "API fix": lambda roots: read_api(roots.require_new_version().call(api.fix)),
    "TUI f": fix_in_tui,
    "upgrade --edit-constraints": upgrade_pinned_root,
}
REFUSAL_CODES = {
    "lock": "hashes-withheld",
    "API add_hashes": "hashes-withheld",
    # These keys offer no refused hash, so the review still says that Linux cannot install.
    "TUI A": "install-fails",
    "TUI mirror approval": "install-fails",
}
"""The other writers choose a version, and report `fix-refused`."""
SETTINGS = list(product(("zh", "h1"), ("origin", "mirror")))


def is_refused(case: str, scheme: str, source: str) -> bool:
    """Behind a mirror, dev's `h1` may belong to a platform that the mirror lacks."""
    return case == "replaced" and (scheme, source) != ("h1", "mirror")


@pytest.mark.pairwise(case=["replaced"])
@pytest.mark.parametrize("writer", WRITERS)
@pytest.mark.parametrize("is_selected", [False, True])
@pytest.mark.parametrize(("scheme", "source"), SETTINGS)
@pytest.mark.parametrize("case", ["replaced", *HONEST])
def test_writer_beside_a_second_root(project: Project, case, scheme, source, is_selected, writer) -> None:
    roots = prepare(project, case, scheme, source, is_selected=is_selected)
    outcome = WRITERS[writer](roots)
    if writer == "TUI mirror approval":
        source = "origin"  # The comparison always queries it.
    if is_refused(case, scheme, source):
        assert not roots.accepts_linux
        assert outcome.exit_code == 1
        assert REFUSAL_CODES.get(writer, "fix-refused") in outcome.codes
    else:
        assert roots.accepts_linux
        # A selected dev adds its own findings, and several cases give it one.
        assert is_selected or outcome.exit_code == 0


@pytest.mark.each_once(case=["replaced"])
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
