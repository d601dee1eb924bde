"""A long report counts the routine rows, and names every provider that a reviewer must see."""

from pathlib import Path

import pytest
from builders.audits import LINUX, origin_with
from builders.review_contexts import build_context
from builders.sample_reviews import GOOD_HASHES
from fakes.lock_files import HOST, PLANTED, block
from fakes.mirrored_roots import BOTH, beside_origin, render_approval, serve
from fakes.releases import Release, audit, release
from fakes.repositories import AMD, NEW_KEY, Root, audit_roots, entry

from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.text.report import render_hook_report, render_text_report


class IgnoringRoot(Root, frozen=True):
    """An `ignore` block applies only to a root with a path."""

    def load(self, path, audits):
        lock_file, settings, context = super().load(path, audits)
        return lock_file, settings, build_context(context, real_path=Path("/", path))


def build(name: str, version: str, **options) -> Release:
    return release(f"{HOST}/acme/{name}", version, platforms=BOTH, **options)


def check(roots: dict[str, Root], audits) -> RunResult:
    sessions = audit_roots(roots, tuple(audits)).sessions
    files = tuple(FileResult(path=str(path), review=session.review) for path, session in sessions.items())
    return RunResult(sources=(), files=files)


def ignore(*codes: str) -> bytes:
    return b"".join(f'ignore {{\n  codes = ["{code}"]\n  reason = "On purpose"\n}}\n'.encode() for code in codes)


def check_upgrades(count: int, *, fails: bool = True, last: Root | None = None, last_audits=()) -> RunResult:
    """Each root upgrades a provider of its own. If `fails`, the first one has a planted hash."""
    roots, audits = {}, list(last_audits)
    for number in range(count):
        old, new = build(f"part{number}", "1.0.0"), build(f"part{number}", "1.1.0")
        planted = [PLANTED] if fails and number == 0 else []
        roots[f"root{number}"] = Root(entry(new, *planted), before=entry(old))
        audits += beside_origin(old), beside_origin(new)
    if last is not None:
        roots["last"] = last
    return check(roots, audits)


@pytest.mark.parametrize("render", [render_text_report, render_hook_report])
@pytest.mark.parametrize(("count", "ticks"), [(6, 5), (7, 6), (8, 5)])
def test_failing_report_counts_two_or_more_upgrades_that_do_not_fit(render, count, ticks):
    report = render(check_upgrades(count))
    assert report.count("✓") == ticks
    assert ("Other upgrades: 2 passed" in report) is (count == 8)
    assert "✗ acme/part0" in report


def test_other_reports_list_every_upgrade():
    assert render_text_report(check_upgrades(8, fails=False)).count("✓") == 8
    assert markdown_report(check_upgrades(8)).count("✓") == 7


OLD, NEW = build("zeta", "1.0.0"), build("zeta", "1.1.0")
MAJOR, ROTATED = build("zeta", "2.0.0"), build("zeta", "1.2.0", signing=NEW_KEY)
MIRRORED, UNSIGNED = build("zeta", "1.3.0"), build("zeta", "1.0.1")
ZETA_AUDITS = (
    *map(beside_origin, (OLD, NEW, MAJOR, ROTATED)),
    beside_origin(MIRRORED, serve(MIRRORED, rebuilt=[AMD])),
    audit(UNSIGNED, origin_with(LINUX, authenticated=False)),
)
NEW_PIN = f'signing_key "{NEW_KEY.fingerprint}" {{ providers = ["{ROTATED.address}"] }}\n'.encode()
LAST_ROOTS = {
    "routine": Root(entry(NEW), before=entry(OLD)),
    "new provider": Root(entry(NEW), before=""),
    "major": Root(entry(MAJOR), before=entry(OLD)),
    "changed signer": Root(entry(ROTATED), before=entry(OLD), policy=NEW_PIN),
    "unknown old signer": IgnoringRoot(
        entry(NEW),
        before=block(str(UNSIGNED.address), str(UNSIGNED.version), GOOD_HASHES),
        policy=ignore("change-signer-unknown"),
    ),
    "ignored downgrade": IgnoringRoot(entry(OLD), before=entry(NEW), policy=ignore("change-version-down")),
    "approved build with an ignored warning": IgnoringRoot(
        entry(MIRRORED),
        before=entry(OLD),
        policy=ignore("other-bytes", "install-fails"),
        approvals=render_approval(MIRRORED, AMD),
    ),
}


@pytest.mark.parametrize("case", LAST_ROOTS)
def test_only_a_routine_upgrade_is_counted(case):
    report = render_text_report(check_upgrades(9, last=LAST_ROOTS[case], last_audits=ZETA_AUDITS))
    assert "Other upgrades" in report
    assert ("✓ acme/zeta" in report) is (case != "routine")


def test_downgrade_in_one_root_keeps_the_row_of_an_upgrade_in_another():
    newer = build("part8", "1.2.0")
    downgrade = IgnoringRoot(entry(build("part8", "1.1.0")), before=entry(newer), policy=ignore("change-version-down"))
    report = render_text_report(check_upgrades(9, last=downgrade, last_audits=[beside_origin(newer)]))
    assert "Other upgrades" in report
    assert "✓ acme/part8" in report


def lock_approved_build(item: Release) -> Root:
    return Root(entry(item, item.h1(AMD, build="own")), approvals=render_approval(item, AMD))


@pytest.mark.parametrize("other_approved", [0, 7])
def test_full_check_names_every_provider_with_an_approved_build(other_approved):
    plain = [build(f"part{number}", "1.0.0") for number in range(8)]
    approved = [*(build("tool", f"1.{minor}.0") for minor in range(other_approved)), NEW]
    # The most used providers come first.
    roots = {f"plain{number}": Root("".join(map(entry, plain))) for number in range(8)}
    roots |= {f"own{number}": lock_approved_build(item) for number, item in enumerate(approved)}
    audits = [*map(beside_origin, plain), *(beside_origin(item, serve(item, rebuilt=[AMD])) for item in approved)]

    report = render_text_report(check(roots, audits))
    assert "acme/part7" not in report
    assert f"Other releases: {4 if other_approved else 2} passed" in report
    assert "acme/zeta" in report
    assert report.count("✓") <= 12


@pytest.mark.parametrize("is_approved", [False, True])
def test_markdown_collapses_a_long_lock_file_unless_it_has_an_approved_build(is_approved):
    plain = [build(f"part{number:02}", "1.0.0") for number in range(11)]
    last = lock_approved_build(NEW) if is_approved else Root(entry(NEW))
    root = Root("".join(map(entry, plain)) + last.text, approvals=last.approvals)
    mirror = serve(NEW, rebuilt=[AMD] if is_approved else [])
    page = markdown_report(check({"app": root}, [*map(beside_origin, plain), beside_origin(NEW, mirror)]))
    assert ("<details>" in page) is not is_approved
