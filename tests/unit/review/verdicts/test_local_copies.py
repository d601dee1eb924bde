"""A copy that `init` made is repaired by downloading it again. Only a mirror's package can be approved."""

import pytest
from builders.audits import ADDRESS, FOLDER, LINUX, audit, computed, h1, make_source_result, origin_with, package
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash

DAMAGED = h1("damaged")


@pytest.mark.parametrize(
    ("kind", "is_local_copy"),
    [(SourceKind.PLUGIN_CACHE, True), (SourceKind.INSTALLED, True), (SourceKind.FILESYSTEM_MIRROR, False)],
)
def test_hint_names_the_directory_of_a_local_copy(kind: SourceKind, *, is_local_copy: bool) -> None:
    source = replace(FOLDER, kind=kind)
    observation = (DAMAGED, computed(LINUX, source=source, basis=Basis.DIRECTORY))
    copy = make_source_result(source, observation, platforms=[LINUX], packages=[package(LINUX, h1=DAMAGED)])
    result = evaluate_locked_hash(DAMAGED, Evidence(audit(origin_with(LINUX), copy), frozenset({LINUX})))
    assert result.verdict is not Verdict.CONFIRMED
    assert any(f"{source.location}/{ADDRESS}" in reason.text for reason in result.reasons) is is_local_copy
