"""A mirror gets the same result however it was chosen. The table crosses those ways with its kinds and states."""

from typing import NamedTuple

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS
from end_to_end.support.mirrors.company import OCI, OLD, PACKED, POLICY, UNPACKED, find_codes
from end_to_end.support.mirrors.compared_mirror import DIRECT, KINDS, LISTED, Downloads
from end_to_end.support.repositories.fix_project import render_rule
from end_to_end.support.tui.company_review import open_review
from servers.in_process import run_in_process, skip_retry_delays
from textual.widgets import Input

from lockwarden import api
from lockwarden.core.values import Severity
from lockwarden.demo.world import Response
from lockwarden.tui.sources.screen import SourcesScreen

MIRROR = "MIRROR"
PASSES, DIFFERS, INCOMPLETE = (0, set()), (1, {"other-bytes"}), (3, set())


class Way(NamedTuple):
    runs_in: str = "check"
    methods: tuple = ()
    """The CLI configuration."""
    sources: tuple = ()
    """For the TUI, the sources that are added with `s`."""
    with_origin: bool = False
    is_saved: bool = False

    @property
    def is_plain(self):
        return not (self.sources or self.with_origin or self.is_saved)


WAYS = {
    "--source direct --source MIRROR": Way(sources=("direct", MIRROR)),
    "--source MIRROR --source direct": Way(sources=(MIRROR, "direct")),
    "--source MIRROR --with-origin": Way(sources=(MIRROR,), with_origin=True),
    "configured, --with-origin": Way(methods=(MIRROR,), with_origin=True),
    "configured before direct": Way(methods=(MIRROR, DIRECT)),
    "configured after direct": Way(methods=(DIRECT, MIRROR)),
    "configured before direct, --with-origin": Way(methods=(MIRROR, DIRECT), with_origin=True),
    "saved in the policy": Way(is_saved=True),
    "API": Way("api", sources=("direct", MIRROR)),
    "bundle of two sources": Way("bundle", sources=("direct", MIRROR)),
    "bundle with --with-origin": Way("bundle", methods=(MIRROR,), with_origin=True),
    "bundle of a plain configuration": Way("bundle", methods=(MIRROR, DIRECT)),
    "s adds the mirror": Way("tui", sources=(MIRROR,)),
    "s adds direct": Way("tui", methods=(MIRROR,), sources=("direct",)),
    "s adds the configured mirror": Way("tui", methods=(MIRROR, DIRECT), sources=(MIRROR,)),
    "s and r without a change": Way("tui", methods=(MIRROR, DIRECT)),
    "O": Way("tui", methods=(MIRROR,), with_origin=True),
    "O beside direct": Way("tui", methods=(MIRROR, DIRECT), with_origin=True),
}


class State(NamedTuple):
    result: tuple
    plain_result: tuple
    """For a mirror that is only configured beside `direct`."""
    served: set
    """The locked platforms for which the mirror serves a package."""
    swapped: tuple = ()
    has_one_archive: bool = False
    """Whether both locked platforms have the same archive, which is one blob on an OCI mirror."""


STATES = {
    "honest": State(PASSES, PASSES, {LINUX, DARWIN}),
    "Linux swapped": State(DIFFERS, DIFFERS, {LINUX, DARWIN}, swapped=(LINUX,)),
    "Mac swapped": State(DIFFERS, PASSES, {LINUX, DARWIN}, swapped=(DARWIN,)),
    "Linux archive as Mac": State(DIFFERS, PASSES, {LINUX, DARWIN}, swapped=(DARWIN,), has_one_archive=True),
    "unused platform swapped": State(PASSES, PASSES, {LINUX, DARWIN}, swapped=(WINDOWS,)),
    "only Linux": State(PASSES, PASSES, {LINUX}),
    "release missing": State(PASSES, PASSES, set()),
    "Mac archive absent": State(INCOMPLETE, PASSES, {LINUX}),
    "down": State(INCOMPLETE, INCOMPLETE, set()),
}
SERVER_STATES = {"Mac archive absent", "down"}


def iter_cells():
    """CI runs every state of one kind, and the swapped Mac package of every kind. The TUI is slower."""
    for name, way in WAYS.items():
        for kind in KINDS:
            for state in STATES:
                if kind in {PACKED, UNPACKED} and state in SERVER_STATES:
                    continue
                is_in_ci = kind == LISTED or state == "Mac swapped"
                if way.runs_in == "tui":
                    is_in_ci = kind == LISTED and state == "Mac swapped"
                marks = () if is_in_ci else pytest.mark.thorough
                yield pytest.param(way, kind, state, id=f"{name}-{kind}-{state}", marks=marks)


def enter_state(mirror, state):
    mirror.patch(*STATES[state].swapped)
    if state == "only Linux":
        mirror.packages[OLD] = {LINUX: mirror.packages[OLD][LINUX]}
    elif state == "Linux archive as Mac":
        mirror.packages[OLD][DARWIN] = mirror.packages[OLD][LINUX]
    elif state == "release missing":
        del mirror.packages[OLD]
    elif state == "Mac archive absent":
        mirror.absent = mirror.packages[OLD][DARWIN].archive
    elif state == "down":
        mirror.failure = Response.from_status(503)
    mirror.serve()


def run_command(mirror, way, sources, bundle):
    options = [f"--source={source}" for source in sources]
    if way.with_origin:
        options.append("--with-origin")
    if way.runs_in == "bundle":
        options = mirror.record(bundle, *options)
    result = mirror.run("check", "--format=json", *options)
    return result.code, find_codes(result)


def run_api(mirror, sources):
    codes = set()

    def check():
        result = api.check(".", api.Options(sources=sources))
        codes.update(finding.code.value for finding in result.findings if finding.severity is Severity.ERROR)
        return result.exit_code

    code, _, _ = run_in_process(
        check, folder=mirror.project.directory, environment=mirror.project.lockwarden.environment
    )
    return code, codes


def run_tui(mirror, way, sources):
    results = []

    async def scenario(d):
        mirror.downloading_hosts.clear()
        if way.with_origin:
            await d.press("O")
        else:
            await d.press("s")
            await d.reach(SourcesScreen)
            for source in sources:
                await d.press("i")
                await d.fill(source)
                await d.press("enter")
            if isinstance(d.screen.focused, Input):
                await d.press("escape")
            await d.press("r")
        await d.settle()
        (provider,) = d.review.providers
        errors = {problem.code.value for problem in provider.problems if problem.severity is Severity.ERROR}
        results.append((d.review.exit_code, errors))

    with skip_retry_delays():
        open_review(mirror, scenario)
    return results[0]


def predict_reuse(way, kind):
    """Return the platforms whose hashes the TUI keeps from its first audit. A plain rerun forgets them."""
    if way.runs_in != "tui" or kind != LISTED or way.is_plain or MIRROR not in way.methods:
        return set()
    if DIRECT in way.methods:
        return {LINUX}
    return {LINUX, DARWIN}


def predict_downloads(way, kind, state):
    if way.runs_in == "bundle":
        return Downloads(origin=0, mirror=0)
    compared = state.served
    if way.is_plain:
        compared = compared & {LINUX}

    # With `--with-origin`, an identical archive saves the origin's download.
    from_origin = {LINUX, DARWIN}
    if way.with_origin and kind != UNPACKED:
        from_origin -= compared.difference(state.swapped)
    if kind in {PACKED, UNPACKED}:
        return Downloads(origin=len(from_origin), mirror=0)
    if kind == OCI and state.has_one_archive:
        return Downloads(origin=len(from_origin), mirror=1)
    return Downloads(origin=len(from_origin), mirror=len(compared - predict_reuse(way, kind)))


@pytest.mark.parametrize(("way", "kind", "state"), list(iter_cells()))
def test_result_and_downloads(compared_mirror, bundle, way, kind, state):
    mirror = compared_mirror
    mirror.kind = kind
    enter_state(mirror, state)
    mirror.configure(*(method.replace(MIRROR, mirror.method) for method in way.methods))
    if way.is_saved:
        mirror.project.write({POLICY: render_rule("sources", f'mirrors = ["{mirror.source}"]')})
    sources = [source.replace(MIRROR, mirror.source) for source in way.sources]

    if way.runs_in == "tui":
        result = run_tui(mirror, way, sources)
    elif way.runs_in == "api":
        result = run_api(mirror, sources)
    else:
        result = run_command(mirror, way, sources, bundle)

    expected = STATES[state]
    # A bundle lacks a copy that could not be downloaded, as if the mirror had not been compared on that platform.
    is_unrecorded = way.runs_in == "bundle" and state == "Mac archive absent"
    is_recorded_anyway = way.runs_in == "bundle" and kind == OCI and expected.has_one_archive
    if (way.is_plain or is_unrecorded) and not is_recorded_anyway:
        assert result == expected.plain_result
    else:
        assert result == expected.result
    assert mirror.downloads == predict_downloads(way, kind, expected)
