"""Log the tools, sources and problems of a run, so that a bug report needs nothing but the log."""

import os
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from lockwarden.core.authentication.evidence.source_answers import Audit, SourceRef
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.system import processes
from lockwarden.core.system.log import LOG, ONCE, is_logging
from lockwarden.core.values import Client

_VERSION_LIMITS: Final = processes.ProcessLimits(seconds=10, output_bytes=1 << 16, stderr_bytes=1 << 16)


def log_tool_versions(environ: Mapping[str, str]) -> None:
    """With a base, `environ` must be sanitized, or else PATH could select a program of the change. Blocks."""
    if not is_logging():
        return
    for names in (("git",), ("gpg", "gpg2")):
        LOG.info("%s: %s", names[0], _describe_tool(names, environ), extra=ONCE)


def _describe_tool(names: Sequence[str], environ: Mapping[str, str]) -> str:
    program = next(filter(None, (processes.find_program(name, environ) for name in names)), None)
    if program is None:
        return "not installed"
    variables = {"PATH": os.pathsep.join(processes.get_search_path(environ)), "HOME": os.devnull, "LC_ALL": "C"}
    try:
        result = processes.run(
            [str(program), "--version"], environ=variables, directory=None, stdin=b"", limits=_VERSION_LIMITS
        )
    except (processes.NotStartedError, processes.ProcessLimitError) as error:
        return f"{program} does not run ({error})"
    first_line = result.stdout.decode(errors="replace").partition("\n")[0]
    return f"{first_line} ({program})"


def log_sources(client: Client, sources: Iterable[SourceRef]) -> None:
    for source in sources:
        LOG.info(
            "client %s, source %s: %s, %s", client.command, source.id, source.kind.label, source.location, extra=ONCE
        )


def log_audits(audits: Iterable[Audit]) -> None:
    """Log what each source responded. This also covers releases that no lock file has, such as a new version."""
    if not is_logging():
        return
    for audit in audits:
        for result in audit.source_answers:
            subject = f"{audit.address} {audit.version} from {result.describe_source(audit.address)}"
            outcome = result.outcome.value
            if result.cause is not None:
                outcome += f" [{result.cause.code}]"
            if result.detail:
                outcome += f": {result.detail}"
            LOG.info("%s: %s", subject, outcome, extra=ONCE)
            for problem in result.problems:
                LOG.info("%s: %s[%s]: %s", subject, problem.severity, problem.code, problem.message, extra=ONCE)


def log_file_problems(files: Iterable[FileResult]) -> None:
    """Log each problem once, with the first file that has it."""
    if not is_logging():
        return
    from lockwarden.core.reports.model.problems import group_problems

    for findings in group_problems(files).values():
        # One cause can show under several codes, as an outage does for each hash that it left unchecked.
        first_by_code = {located.finding.code: located for located in reversed(findings)}
        for located in reversed(first_by_code.values()):
            finding = located.finding
            subject = f"{located.path} {located.release}".rstrip()
            LOG.info("%s: %s[%s]: %s", subject, finding.severity, finding.code, finding.message, extra=ONCE)


def log_run_problems(result: RunResult) -> None:
    if not is_logging():
        return
    log_file_problems((*result.files, *result.unlocked_roots, *result.rule_files))
    if result.modules is None:
        return
    from lockwarden.core.reports.model.module_findings import collect_module_findings

    for located in collect_module_findings(result.modules):
        finding = located.finding
        subject = f"{located.path} {located.release}".rstrip()
        LOG.info("%s: %s[%s]: %s", subject, finding.severity, finding.code, finding.message, extra=ONCE)
