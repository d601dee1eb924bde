"""Exit code selection and precedence."""

from itertools import product

import pytest
from builders.audits import MIRROR, ORIGIN, audit, make_source_result
from builders.run_results import SIGNATURE
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.authentication.keys.signing_keys import Conclusion, ConclusionKind
from lockwarden.core.review.exit_codes import (
    ExitCode,
    combine_exit_codes,
    describe_exit_code,
    get_error_exit_code,
    get_lock_exit_code,
    get_severity_exit_code,
    select_exit_code,
)
from lockwarden.core.review.signers.key_use import get_signatures_exit_code
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError, BadAnswerError, NoAnswerError, Stage
from lockwarden.core.values.severity import Severity

WORST_FIRST = (ExitCode.UNUSABLE_INPUT, ExitCode.FINDINGS, ExitCode.INCOMPLETE)


@table("flags", product((False, True), repeat=3))
def test_worst_condition_sets_the_exit_code(flags: tuple[bool, bool, bool]) -> None:
    codes = [code for code, is_set in zip(WORST_FIRST, flags, strict=True) if is_set]
    unusable, failed, incomplete = flags
    expected = codes[0] if codes else ExitCode.OK
    assert select_exit_code(unusable=unusable, failed=failed, incomplete=incomplete) is expected
    assert combine_exit_codes(codes) is expected


@pytest.mark.parametrize(
    ("severity", "code"), [(Severity.ERROR, 1), (Severity.WARNING, 3), (Severity.NOTE, 0)], ids=str
)
def test_severity_maps_to_exit_code(severity: Severity, code: int) -> None:
    assert get_severity_exit_code(severity) == code


def test_exit_code_descriptions_are_unique() -> None:
    assert len({describe_exit_code(code) for code in ExitCode}) == len(ExitCode) == 4


def test_lock_never_succeeds_with_missing_platforms() -> None:
    assert [get_lock_exit_code(code, missing_platforms=True) for code in ExitCode] == [1, 1, 2, 3]
    assert [get_lock_exit_code(code, missing_platforms=False) for code in ExitCode] == [0, 1, 2, 3]


def test_only_no_response_errors_are_incomplete() -> None:
    assert get_error_exit_code(NoAnswerError("silent", stage=Stage.PACKAGE)) == 3
    assert get_error_exit_code(BadAnswerError("odd", stage=Stage.PACKAGE)) == 1
    assert get_error_exit_code(ArchiveError("no zip", code=ArchiveFault.NOT_A_FILE)) == 1


def test_rejected_signature_outranks_unavailable_source() -> None:
    refused = replace(SIGNATURE, conclusion=Conclusion(kind=ConclusionKind.REFUSED))
    accepted = replace(SIGNATURE, conclusion=Conclusion(kind=ConclusionKind.ACCEPTED))
    unavailable = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER)
    good, bad = (replace(make_source_result(ORIGIN), signatures=(signature,)) for signature in (accepted, refused))

    assert get_signatures_exit_code([audit(good)]) == 0
    assert get_signatures_exit_code([audit(good), audit(good, unavailable)]) == 3
    assert get_signatures_exit_code([audit(bad, unavailable)]) == 1
    assert get_signatures_exit_code([audit(good), audit()]) == 3
    assert get_signatures_exit_code([]) == 0
