"""`lockwarden why`: say why a hash is in the lock files."""

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final

from lockwarden.cli.commands.check import check_with_progress
from lockwarden.cli.shared.evidence import apply_evidence
from lockwarden.cli.shared.output import (
    print_diagnostic,
    print_file_problems,
    print_skipped_paths,
    print_styled,
    write_stdout,
)
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core import __version__
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.commands.check.defaults import add_check_defaults
from lockwarden.core.commands.why import HashSearch, choose_search_paths, find_answers, limit_to_hash, search_hash
from lockwarden.core.reports.json.provenance import AnswerJson, render_why_json
from lockwarden.core.reports.model.provenance import Answer
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.explain import explain_provider
from lockwarden.core.reports.text.provenance import LABEL_WIDTH, UNVERIFIED, format_summary, has_claims
from lockwarden.core.reports.text.styling import Line, StyledText
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.hash_queries import HashQuery
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_CANDIDATES: Final = 20


def run_why(text: str, paths: tuple[str, ...], raw_options: RawOptions, *, verbose: bool, output_format: str) -> int:
    """Print the answers, and return the exit code of the release's check. Raises InputError as `check` does."""
    query, paths = HashQuery.parse(text), choose_search_paths(paths)
    raw_options = add_check_defaults(raw_options, paths)
    options = load_options(raw_options, paths, recursive=True)
    runtime = build_command_runtime(options, paths, recursive=True)
    _, options, runtime = apply_evidence(raw_options, options, runtime)

    finder = create_context_loader(options, runtime)
    search = search_hash(query, paths, finder)
    print_file_problems({file.path: file.problems for file in search.unreadable}, options.repeated)
    if len(search.matches) != 1:
        code = _report_no_single_match(query, search, lists_candidates=output_format == "text")
        if output_format == "json":
            write_stdout(_render_json(search, [], code))
        return int(code)

    ((hash_, holders),) = search.matches.items()
    lock_files = tuple(dict.fromkeys(holder.path for holder in holders))
    options = limit_to_hash(options, hash_)
    result = check_with_progress(lock_files, options, runtime, recursive=False, output_format=output_format)
    answers = find_answers(result, hash_, finder)
    if output_format == "json":
        documents = [
            AnswerJson.from_model(answer, result.options, _explain(answer, result) if verbose else ())
            for answer in answers
        ]
        write_stdout(_render_json(search, documents, result.exit_code))
    else:
        print_styled(StyledText.from_blocks(_format_answers(answers, result, verbose=verbose)))
    return int(result.exit_code)


def _report_no_single_match(query: HashQuery, search: HashSearch, *, lists_candidates: bool) -> ExitCode:
    if search.matches:
        message = f"“{query.text}” is ambiguous, because it matches {len(search.matches):,} hashes"
        print_diagnostic(message, hint="pass more of the hash")
        if lists_candidates:
            print_styled(StyledText.from_blocks(Line(line, wrap=False) for line in _list_candidates(search)))
        return ExitCode.UNUSABLE_INPUT

    print_skipped_paths(search.skipped)
    if search.unreadable:
        count = format_count(len(search.unreadable), "lock file")
        print_diagnostic(f"cannot tell whether a root locks “{query.text}”, because {count} could not be read")
        return ExitCode.INCOMPLETE
    print_diagnostic(f"no root locks “{query.text}”", prefix="lockwarden: ")
    return ExitCode.FINDINGS


def _list_candidates(search: HashSearch) -> Iterator[str]:
    for hash_, holders in islice(search.matches.items(), _MAX_CANDIDATES):
        entries = (holder.entry for holder in holders)
        releases = dict.fromkeys(f"{entry.address.namespace}/{entry.address.type} {entry.version}" for entry in entries)
        roots = summarize_roots(dict.fromkeys(holder.path for holder in holders), 1)
        yield f"{hash_}  {summarize_names(releases, 1)} in {roots}"
    if len(search.matches) > _MAX_CANDIDATES:
        yield f"and {len(search.matches) - _MAX_CANDIDATES:,} more"


def _format_answers(answers: Sequence[Answer], result: RunResult, *, verbose: bool) -> Iterator[Line]:
    for number, answer in enumerate(answers):
        if number:
            yield Line()
        headline, *rows = format_summary(answer, result.options)
        yield Line(headline)
        yield from (Line(row, hanging=LABEL_WIDTH) for row in rows)
    if any(map(has_claims, answers)):
        yield Line(UNVERIFIED)
    for answer in answers if verbose else ():
        yield from (Line(), Line(f"{answer.lock_files[0].path}:"))
        yield from map(Line.from_plain, _explain(answer, result))


def _explain(answer: Answer, result: RunResult) -> Iterator[str]:
    """The first lock file stands for the others."""
    review = next(review for review in result.reviews if review.lock_file.path == answer.lock_files[0].path)
    return explain_provider(review, answer.provenance.address)


def _render_json(search: HashSearch, answers: list[AnswerJson], code: ExitCode) -> str:
    unreadable = (file.path for file in search.unreadable)
    return render_why_json(list(search.matches), answers, unreadable, code, version=__version__)
