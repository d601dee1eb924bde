"""No view shows a pass for something that contains an error or an unchecked hash.

The generator records what it has broken, so the expected marks do not come from the summaries under test.
"""

import random
from dataclasses import dataclass, field
from functools import cache

import pytest
from fakes.lock_files import HOST
from fakes.pull_request import record
from fakes.releases import DIRECT, audit, h1, origin, release, silent, zh
from fakes.repositories import AMD, ARM, NEW_KEY, Root, audit_roots, build_view, entry, lock_path
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape, ReportedByRegistry
from lockwarden.core.commands.repair_plans.model import FixResult
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.entry_summaries import summarize_entry
from lockwarden.core.reports.model.grouping import abbreviate_providers
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.tui.render.explanation import Situation
from lockwarden.tui.render.listing import RowLayout
from lockwarden.tui.review.drawing import _render_text_tab
from lockwarden.tui.review.fix_preview import FixPlan, FixScreen
from lockwarden.tui.review.fixing import _summarize_remaining
from lockwarden.tui.review.header import build_headline
from lockwarden.tui.review.pane_content import _render_problems
from lockwarden.tui.state import review_state
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.listing import RowKind
from lockwarden.tui.state.overview import OverviewBuilder
from lockwarden.tui.state.previews import Preview
from lockwarden.tui.state.review_state import Tab

WIDTH = 200
FAILING_MARKS = {"✗", "?"}
LABELS = {
    ExitCode.OK: "Passed",
    ExitCode.FINDINGS: "Failed",
    ExitCode.UNUSABLE_INPUT: "Failed",
    ExitCode.INCOMPLETE: "Incomplete",
}
NAMES = ("anvil", "gauge", "relay")
REGISTRY_FAULTS = ("failed download", "outage")
ENTRY_FAULTS = ("planted zh", "planted h1", "other key pinned", "constraint")
ROOT_FAULTS = ("unreadable", "missing provider")
HARMLESS = ("reported", "approved", "lost h1")
"""These pass, with a caveat or a warning."""
SEEDS = [*range(40), *(pytest.param(seed, marks=pytest.mark.thorough) for seed in range(40, 600))]


@dataclass
class Repository:
    audits: list = field(default_factory=list)
    roots: dict = field(default_factory=dict)
    broken: set = field(default_factory=set)
    """(lock file, provider name) pairs with an error or an unchecked hash. The name is None for a whole file."""
    bad_hashes: set = field(default_factory=set)
    """(lock file, hash) pairs that are planted or unchecked."""
    caveats: set = field(default_factory=set)
    """(lock file, provider name, word) for each pass that rests on the registry's report or on an approval."""
    files: Files | None = None
    run: RunResult | None = None


def build_release(name, version):
    return release(f"{HOST}/acme/{name}", version, platforms=(AMD, ARM))


def build_audit(item, state):
    if state == "outage":
        return audit(item, silent(DIRECT, "the connection was reset"))
    if state == "failed download":
        return audit(item, origin(item, downloaded=[AMD], failed=[ARM]))
    if state != "reported":
        return audit(item, origin(item, downloaded=[AMD, ARM]))
    result = origin(item, downloaded=[AMD])
    report = ReportedByRegistry(source=DIRECT.id, document=item.sums, shape=ListShape.PACKAGES)
    reports = [
        (item.h1(str(platform)), replace(report, platform=platform, package_zh=item.zh(str(platform))))
        for platform in item.platforms
    ]
    result = replace(result, observations=(*result.observations, *reports))
    return replace(audit(item, result), trusts_registry_hashes=True)


def add_root(repository, name, states, choose, has_base, rng):
    path = lock_path(name)
    root_fault = choose(ROOT_FAULTS)
    if root_fault:
        repository.broken.add((path, None))
    if root_fault == "unreadable":
        repository.roots[name] = Root("provider {")
        return

    text = before = policy = ""
    approvals, problems = b"", []
    if root_fault == "missing provider":
        problems.append(build_error(ProblemCode.PROVIDER_NOT_LOCKED, f"{HOST}/acme/absent"))
    for provider in sorted(rng.sample(NAMES, rng.randint(1, len(NAMES)))):
        item, state = build_release(provider, "2.0.0"), states[provider]
        fault = choose((*ENTRY_FAULTS, "approved", "lost h1"))
        platforms = [AMD] if fault == "lost h1" else [AMD, ARM]
        extra = []
        if fault == "planted zh":
            extra.append(zh(f"{provider} {rng.randrange(2)}"))
        elif fault == "planted h1":
            extra.append(h1(f"{provider} {rng.randrange(2)}"))
        elif fault == "approved":
            extra.append(h1(f"{provider} built by us"))
            approvals += record(item, *extra)
        elif fault == "other key pinned":
            policy += f'"{item.address}", '
        elif fault == "constraint":
            problems.append(build_error(ProblemCode.VERSION_NOT_ALLOWED, str(item.address)))

        block = entry(item, *extra, h1=platforms)
        text += block
        before += rng.choice([block, "", *(entry(build_release(provider, old)) for old in ("1.0.0", "1.1.0"))])

        has_unchecked_h1 = state in REGISTRY_FAULTS and ARM in platforms
        if has_unchecked_h1:
            repository.bad_hashes.add((path, item.h1(ARM)))
        if fault in {"planted zh", "planted h1"}:
            repository.bad_hashes.add((path, extra[0]))
        if fault in ENTRY_FAULTS or has_unchecked_h1 or state == "outage":
            repository.broken.add((path, provider))
        if fault == "approved":
            repository.caveats.add((path, provider, "approv"))
        if state == "reported" and ARM in platforms:
            repository.caveats.add((path, provider, "reported"))

    policy = policy and f'signing_key "{NEW_KEY.fingerprint}" {{ providers = [{policy}] }}\n'
    repository.roots[name] = Root(text, before if has_base else None, policy.encode(), approvals, tuple(problems))


def build_error(code, subject):
    return Problem(code=code, severity=Severity.ERROR, message=f"{subject} conflicts", subject=subject)


def build_file_result(path, session):
    if session.review is not None:
        return FileResult(path=str(path), review=session.review)
    problem = Problem(code=ProblemCode.LOCK_FILE_UNREADABLE, severity=Severity.ERROR, message="invalid")
    return FileResult(path=str(path), problems=(problem,))


@cache
def generate(seed):
    rng = random.Random(seed)
    # Each repository has few kinds of fault, so that one error does not mask the others. Every kind takes its turn.
    kinds = (*REGISTRY_FAULTS, *ENTRY_FAULTS, *ROOT_FAULTS, *HARMLESS)
    enabled = {kinds[seed % len(kinds)], *rng.sample(kinds, rng.randrange(3))}

    def choose(faults):
        candidates = [fault for fault in faults if fault in enabled]
        return rng.choice(candidates) if candidates and rng.random() < 0.4 else None

    repository = Repository()
    states = {name: choose((*REGISTRY_FAULTS, "reported")) for name in NAMES}
    for name, state in states.items():
        repository.audits.append(build_audit(build_release(name, "2.0.0"), state))
        repository.audits += (build_audit(build_release(name, old), None) for old in ("1.0.0", "1.1.0"))
    has_base = rng.random() < 0.7
    for number in range(rng.randint(1, 5)):
        add_root(repository, f"root{number}", states, choose, has_base, rng)

    audited = audit_roots(repository.roots, tuple(repository.audits))
    # The TUI has a result only after it has looked for replaced packages. The generator plants none.
    repository.files = replace(audited, uncompared=frozenset())
    results = tuple(build_file_result(path, session) for path, session in repository.files.sessions.items())
    repository.run = RunResult(sources=(DIRECT,), files=results)
    return repository


def list_members(row):
    """Return the (lock file, provider name) pairs that a row stands for."""
    members = {(path, item.key.address.type) for path, item in zip(row.paths, row.entries, strict=False)}
    if row.kind is RowKind.LOCK_FILE or not row.entries:
        members |= {(path, None) for path in row.paths}
    return members


def iter_views(repository):
    """Yield the list by release and by root, both folded and expanded."""
    for options in ({}, {"show_unchanged": True}, {"by_root": True}):
        view = build_view(repository.files, **options)
        yield view
        yield build_view(repository.files, **options, expanded=frozenset(view.listing.by_key))


def check_header(repository):
    view = build_view(repository.files)
    headline = build_headline(view.files, view.overview, title="", note="")
    exit_code = repository.run.exit_code

    assert view.files.exit_code is exit_code
    assert not (repository.broken and exit_code is ExitCode.OK)
    assert all(text.startswith(LABELS[exit_code]) for text in headline.results)
    assert (headline.attention <= Attention.INCOMPLETE) is (exit_code is not ExitCode.OK)
    if exit_code is ExitCode.OK and repository.caveats:
        assert all(word in headline.results[0] for _, _, word in repository.caveats)
        assert "Passed" not in headline.results


def check_list(repository):
    for view in iter_views(repository):
        for row, lines in RowLayout(view.overview, WIDTH, {}).lay_out(view.listing.rows):
            text = " ".join(part for line in lines for part, _ in line).strip()
            members = list_members(row)
            if members & repository.broken:
                assert text[0] in FAILING_MARKS, text
            if text[0] == "✓" and not row.is_heading:
                assert all(word in text for *member, word in repository.caveats if tuple(member) in members), text
            if text[0] in FAILING_MARKS:
                assert any(view.files.sessions[path].get_exit_code(path) is not ExitCode.OK for path in row.paths), text
            if row.concerns:
                assert row.concerns[0].phrase in text
        assert repository.broken <= {member for row in view.listing.selectable for member in list_members(row)}


def check_every_problem_is_named(repository):
    for view in iter_views(repository):
        named = set()
        for row in view.listing.rows:
            named |= {(*member, concern.identity) for member in list_members(row) for concern in row.concerns}
            if row.kind is RowKind.LOCK_FILE:  # It names the problems of all its entries.
                for item in row.entries:
                    named |= {(row.paths[0], item.key.address.type, own.identity) for own in item.summary.concerns}

        for path, name in repository.broken:
            assert any((own_path, own_name) == (path, name) for own_path, own_name, _ in named)
        for path, session in view.files.sessions.items():
            for provider in session.review.providers if session.review else ():
                concerns = summarize_entry(session.review, provider).concerns
                assert {(path, provider.address.type, concern.identity) for concern in concerns} <= named


def check_explanation(repository):
    for by_root in (False, True):
        start = build_view(repository.files, by_root=by_root)
        for row in start.listing.selectable:
            if not list_members(row) & repository.broken:
                continue
            for tab in (Tab.HASHES, Tab.KEY):
                view = build_view(start.files, review_state.with_tab(review_state.with_row(start.state, row), tab))
                marks = {line.plain[0] for line in _render_problems(view, Situation(), WIDTH, 1)}
                assert marks & FAILING_MARKS, (row, tab)
                assert "✓" not in marks


def check_diff(repository):
    view = build_view(repository.files)
    row = next((row for row in view.listing.selectable if row.entries), None)
    if row is None:
        return
    view = build_view(view.files, review_state.with_tab(review_state.with_row(view.state, row), Tab.DIFF))
    lines = [line.plain for line in _render_text_tab(view, WIDTH)]
    changed = {name for name, root in repository.roots.items() if root.before not in {None, root.text}}

    for path, hash_ in repository.bad_hashes:
        marks = {line[0] for line in lines if hash_.text in line}
        assert marks <= FAILING_MARKS
        assert marks or path.parent.name not in changed
    for path, name in repository.broken:
        if name is not None and path.parent.name in changed:
            assert any(line[:1] in FAILING_MARKS and name in line for line in lines)


def check_fix_preview(repository):
    """A fix that leaves the repository in this state must say so."""
    afterwards = _summarize_remaining(FixResult(run=repository.run, files=()))
    nothing = Preview(OverviewBuilder().build(Files()), (), ())
    names = abbreviate_providers(repository.run)
    screen = FixScreen(
        FixPlan(files=(), row_files=(), preview=nothing, row_preview=nothing, names=names, afterwards=afterwards)
    )
    marks = {line.plain[0] for line in screen.render_header(WIDTH)}

    assert afterwards.label == LABELS[repository.run.exit_code]
    assert bool(marks & FAILING_MARKS) is (repository.run.exit_code is not ExitCode.OK)


def check_reports(repository):
    run = repository.run
    label = LABELS[run.exit_code]
    for verbose in (False, True):
        text, markdown = render_text_report(run, every_hash=verbose), markdown_report(run, verbose=verbose)
        assert text.splitlines()[-1].startswith(label)
        assert markdown.splitlines()[-1].startswith(f"**{label}")
        assert markdown.split()[1] in (FAILING_MARKS if run.exit_code is not ExitCode.OK else {"✓", "▲"})
        for report in (text, markdown):
            check_ticks(repository, report)
            if run.exit_code is ExitCode.OK:
                assert all(word in report.splitlines()[-1] for _, _, word in repository.caveats)


def check_ticks(repository, report):
    """A ticked root has no fault. A provider has one line per kind of change, and some must be without a tick."""
    ticked = [line for line in report.splitlines() if line.lstrip(" -").startswith("✓")]
    for path, name in repository.broken:
        assert not any(str(path) in line for line in ticked)
        if name is None:
            continue
        root = repository.roots[path.parent.name]
        if root.before is None:
            assert not any(name in line and "2.0.0" in line for line in ticked)
        elif entry(build_release(name, "1.0.0")) in root.before or entry(build_release(name, "1.1.0")) in root.before:
            assert not any(name in line and "→ 2.0.0" in line for line in ticked)


CHECKS = (
    check_header,
    check_list,
    check_every_problem_is_named,
    check_explanation,
    check_diff,
    check_fix_preview,
    check_reports,
)


@pytest.mark.parametrize("seed", SEEDS)
def test_no_view_passes_an_error_or_an_unchecked_hash(seed):
    repository = generate(seed)
    for check in CHECKS:
        check(repository)


def test_quick_seeds_cover_every_exit_code_and_caveat():
    repositories = [generate(seed) for seed in SEEDS if isinstance(seed, int)]
    passed = [repository for repository in repositories if repository.run.exit_code is ExitCode.OK]

    assert {repository.run.exit_code for repository in repositories} == set(LABELS)
    assert {word for repository in passed for _, _, word in repository.caveats} == {"approv", "reported"}
