"""The lines that `check` prints on stderr before its report."""

from lockwarden.cli.shared.early_findings import EarlyFindings
from lockwarden.core.reports.model.findings import Finding, LocatedFinding
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.values import ProblemCode, Severity


def make_error(
    path: str, message: str = "bad", code: ProblemCode = ProblemCode.VERSION_NOT_ALLOWED
) -> list[LocatedFinding]:
    finding = Finding(code=code, severity=Severity.ERROR, message=message, line=3)
    return [LocatedFinding(file=FileResult(path=path), provider=None, finding=finding)]


def test_outside_text_stays_on_one_line(capsys) -> None:
    EarlyFindings(has_cache=True).show_errors([make_error("a\nb/main.tf", "bad \x1b[2J")])
    [line] = capsys.readouterr().err.splitlines()
    assert "\x1b" not in line
    assert line.endswith("[version-not-allowed]")


def test_many_errors_end_with_one_notice(capsys) -> None:
    findings = EarlyFindings(has_cache=True)
    for number in range(30):
        findings.show_errors([make_error(f"root{number}/main.tf")])
    *errors, notice = capsys.readouterr().err.splitlines()
    assert [line.split(":")[0] for line in errors] == [f"root{number}/main.tf" for number in range(20)]
    assert notice.startswith("lockwarden: ")


def test_stale_registry_has_one_line_for_each_code(capsys) -> None:
    codes = [ProblemCode.SHASUM_CONTRADICTS_SUMS] * 25 + [ProblemCode.PACKAGE_CONTRADICTS_SHASUM]
    errors = [make_error("main.tf", f"platform {number}", code) for number, code in enumerate(codes)]
    EarlyFindings(has_cache=True).show_errors(errors)
    printed = [line.split()[-1] for line in capsys.readouterr().err.splitlines()]
    assert printed == ["[shasum-contradicts-sums]", "[package-contradicts-shasum]"]
