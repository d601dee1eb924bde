"""A finding that repositories share shows only what is true for all of them."""

import pytest
from builders.audits import ADDRESS, VERSION, zh
from builders.organisations import LINUX_ZH, SILENT, organisation, repository, review
from msgspec.structs import replace

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

PLANTED = zh("planted")
FORMATS = ("text", "markdown", "html", "json")
OTHER_HINT = Reason(tone=Tone.ADVICE, text="take another step")
SHARED = Reason(tone=Tone.NOTE, text="said everywhere", evidence=("seen everywhere",))


def plant_hash(*reasons: Reason, first: tuple[Reason, ...] = ()) -> Review:
    """Return a lock file whose bad hash has these further reasons."""
    original = review("lock", (ADDRESS, VERSION, [LINUX_ZH, PLANTED]))
    (provider,) = original.providers
    rows = list(provider.rows)
    for index, row in enumerate(rows):
        if row.hash == PLANTED:
            rows[index] = replace(row, reasons=(*first, *row.reasons, *reasons))
    return replace(original, providers=(replace(provider, rows=tuple(rows)),))


def build_tables(*reviews: Review) -> OrganisationTables:
    repositories = (repository(f"r{number}", {"lock": item}) for number, item in enumerate(reviews))
    return OrganisationTables(result=organisation(*repositories))


def list_groups(tables: OrganisationTables) -> list[tuple[str, ...]]:
    groups = [shared.labels for shared in tables.grouped_findings]
    assert [shared.labels for shared in tables.findings] == groups
    return groups


@pytest.mark.parametrize("order", [1, -1])
def test_note_of_one_repository_is_left_out(order: int) -> None:
    with_more = plant_hash(
        replace(SHARED, evidence=("seen everywhere", "seen once")),
        Reason(tone=Tone.AGAINST, text="said once"),
        OTHER_HINT,
    )
    tables = build_tables(*[with_more, plant_hash(SHARED)][::order])
    assert list_groups(tables) == [("r0", "r1")]
    for output_format in FORMATS:
        report = render_organisation_report(tables, output_format)
        assert "said everywhere" in report
        # The JSON keeps the first lock file's lines if each of them is true for the other.
        is_unchanged = output_format == "json" and order == -1
        assert ("other notes or hints differ" in report) is not is_unchanged
        assert "said once" not in report
        assert "seen once" not in report
        assert OTHER_HINT.text not in report
    assert "seen everywhere" in render_organisation_report(tables, "html")


def test_equal_findings_keep_every_line() -> None:
    # The second lock file has another bad hash too, so its findings are other objects.
    other = review("lock", (ADDRESS, VERSION, [LINUX_ZH, PLANTED, zh("other")]))
    (alone,) = build_tables(plant_hash()).grouped_findings
    together, _ = build_tables(plant_hash(), other).grouped_findings
    assert (together.labels, together.finding) == (("r0", "r1"), alone.finding)


@pytest.mark.parametrize(
    "reason",
    [
        Reason(kind=ReasonKind.APPROVAL_OVERRULED, tone=Tone.NOTE, text="the approval is ignored"),
        OTHER_HINT,
    ],
)
def test_approval_or_first_hint_of_one_repository_gets_its_own_finding(reason: Reason) -> None:
    tables = build_tables(plant_hash(first=(reason,)), plant_hash(), plant_hash())
    assert list_groups(tables) == [("r1", "r2"), ("r0",)]
    assert [reason.text in str(shared.finding.lines) for shared in tables.grouped_findings] == [False, True]
    assert "<strong>1</strong> <span>disowned hash<" in render_organisation_report(tables, "html")


def leave_unchecked(name: str) -> Review:
    original = review("lock", (SILENT, VERSION, [zh(name)]))
    (provider,) = original.providers
    (row,) = provider.rows
    note = Reason(tone=Tone.NOTE, text=f"about the hash {name}")
    return replace(original, providers=(replace(provider, rows=(replace(row, reasons=(*row.reasons, note)),)),))


def test_json_keeps_the_lines_of_the_first_unchecked_hash() -> None:
    tables = build_tables(leave_unchecked("one"), leave_unchecked("two"))
    (shared,) = (shared for shared in tables.findings if shared.finding.code is ProblemCode.UNCHECKED)
    assert shared.labels == ("r0", "r1")
    assert "· about the hash one" in shared.finding.lines


def add_problem(code: ProblemCode, *details: str) -> Review:
    original = review("lock", (ADDRESS, VERSION, [LINUX_ZH]))
    (provider,) = original.providers
    problem = Problem(code=code, severity=Severity.ERROR, message="wrong", details=details, hint="do this")
    return replace(original, providers=(replace(provider, problems=(problem,)),))


def test_problem_of_one_release_is_split_by_its_notes() -> None:
    tables = build_tables(*(add_problem(ProblemCode.VERSION_DENIED, note) for note in ("said once", "said twice") * 2))
    assert [shared.labels for shared in tables.grouped_findings] == [("r0", "r2"), ("r1", "r3")]


def test_problem_of_many_releases_keeps_its_common_notes_and_its_hint() -> None:
    code = ProblemCode.ORIGIN_REQUIRED
    tables = build_tables(add_problem(code, "said everywhere", "said once"), add_problem(code, "said everywhere"))
    assert list_groups(tables) == [("r0", "r1")]
    for output_format in FORMATS:
        report = render_organisation_report(tables, output_format)
        assert [report.count(words) for words in ("said everywhere", "said once", "do this")] == [1, 0, 1]
