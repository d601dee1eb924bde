"""Which evidence makes a hash independent of the packages that a branch brings."""

import pytest
from builders.audits import LINUX, audit, h1, origin_with, zh
from builders.reviews import review
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.commands.check import branch_mirrors
from lockwarden.core.reports.model.result import FileResult, RunResult

BRANCH, TARGET = {"location": "/branch.zip", "package_zh": None}, {"location": "/target.zip", "package_zh": None}


@pytest.mark.parametrize(
    ("packages", "is_reported"),
    [
        ([BRANCH], True),
        ([BRANCH, TARGET], False),
        ([BRANCH, {**TARGET, "refused": "checksum mismatch"}], True),
        ([BRANCH, {**BRANCH, "package_zh": zh("linux_amd64")}], False),
    ],
)
def test_only_accepted_evidence_from_elsewhere_is_independent(monkeypatch, packages, is_reported):
    monkeypatch.setattr(branch_mirrors, "is_from_branch", lambda path: path == BRANCH["location"])
    confirmed = review([h1("linux_amd64"), zh("linux_amd64")], audit(origin_with(LINUX)))
    (provider,) = confirmed.providers
    rows = {row.hash: row for row in provider.rows}
    computed = next(item for item in rows[h1("linux_amd64")].observations if isinstance(item, ComputedLocally))
    observations = tuple(replace(computed, **fields) for fields in packages)
    provider = replace(
        provider, rows=(replace(rows[h1("linux_amd64")], observations=observations), rows[zh("linux_amd64")])
    )
    file = FileResult(path="a", review=replace(confirmed, providers=(provider,)))

    result = branch_mirrors.report_branch_packages(RunResult(sources=(), files=(file,)))

    assert [problem.code for problem in result.reviews[0].context.problems] == ["source-added"] * is_reported
