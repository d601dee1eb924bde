"""`lockwarden lock`: add verified hashes without prompting. Never removes a hash."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from lockwarden.cli.shared.output import (
    print_diagnostic,
    print_load_errors,
    print_skipped_paths,
    print_styled,
    write_stdout,
)
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.progress import show_progress
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.options import RawOptions
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.commands.lock import LockedFile, add_hashes
from lockwarden.core.reports.model.diffs import Sign, compute_diff
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions, complete_commands
from lockwarden.core.reports.text.report import join_escaped, render_text_report
from lockwarden.core.review.editing.write_warnings import describe_signed_additions
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.recorded_sources import find_extra_hashes
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash
from lockwarden.core.values.amounts import format_count
from lockwarden.core.workspace.lock_files import load_lock_files


def run_lock(
    paths: tuple[str, ...],
    raw_options: RawOptions,
    *,
    recursive: bool = False,
    dry_run: bool = False,
    quiet: bool = False,
    diff: bool = False,
    accept_unmatched_mirror: bool = False,
) -> int:
    """Add hashes, print the changes and return the exit code of `check` for the updated files.

    The code is nonzero if a requested platform could not be locked. `dry_run` gives the same result without writing.
    """
    options = load_options(raw_options, paths, recursive=recursive)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    finder = create_context_loader(options, runtime).for_writing(is_recursion_implied=options.is_recursion_implied)
    loaded = load_lock_files(paths, finder, recursive=recursive, client=options.client)
    print_load_errors(loaded.files, options.repeated)
    print_skipped_paths(loaded.skipped)
    with show_progress() as report:
        result = run_interruptible(
            add_hashes(
                loaded.files, options, runtime, report, dry_run=dry_run, accept_unmatched_mirror=accept_unmatched_mirror
            )
        )
    result = replace(result, run=result.run.with_left_out(loaded.skipped))
    if quiet:
        _print_failed_updates(result.files)
    else:
        _print_updates(result.files, diff=diff)
    print_styled(render_text_report(result.run, quiet=quiet, exit_code=result.exit_code, omit_load_problems=True))
    if quiet:
        write_stdout(f"{_describe_outcome(result.files, dry_run=dry_run)}\n")
    for file in result.files:
        _print_missing_platforms(file, options.repeated)
        _print_unmatched_mirrors(file)
    return int(result.exit_code)


def _print_updates(files: Sequence[LockedFile], *, diff: bool) -> None:
    complete_count = sum(map(_is_complete, files))
    for file in files:
        if complete_count == 1 or not _is_complete(file):
            _print_update(file, diff=diff)
    if complete_count > 1:
        write_stdout(f"{complete_count} lock files: nothing to add\n")


def _print_failed_updates(files: Iterable[LockedFile]) -> None:
    for file in files:
        is_refused = file.update is None and file.refused
        if is_refused or file.write_error is not None:
            _print_update(file, diff=False)


def _describe_outcome(files: Iterable[LockedFile], *, dry_run: bool) -> str:
    count = sum(file.update is not None and file.write_error is None for file in files)
    if not count:
        return "No lock file was changed."
    if dry_run:
        return f"Would change {format_count(count, 'lock file')}. Nothing was written."
    return f"Changed {format_count(count, 'lock file')}."


def _is_complete(file: LockedFile) -> bool:
    return file.update is None and file.write_error is None and file.result.review is not None and not file.refused


def _print_update(file: LockedFile, *, diff: bool) -> None:
    if file.write_error is not None:
        print_diagnostic(file.write_error.message, hint=file.write_error.hint)
    elif file.update is not None:
        write_stdout(join_escaped(_format_signers(file.update.review)))
        print_styled(
            join_escaped(_format_changes(file.update.review, "written" if file.written else "would be written"))
        )
        if diff:
            write_stdout(join_escaped(_format_diff(file.update.review, file.update.content)))
    elif file.result.review is not None:
        status = "no hashes added because of the problems below" if file.refused else "nothing to add"
        print_styled(join_escaped([f"{file.result.path}: {status}"]))


def _print_missing_platforms(file: LockedFile, options: RepeatedOptions) -> None:
    groups: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for missing in file.missing:
        message = f"{'is not' if missing.has_response else 'could not be'} locked for {missing.platform}"
        groups[f"{message}{f': {missing.reason}' if missing.reason else ''}", missing.hint].append(str(missing.address))
    for (message, hint), addresses in groups.items():
        print_diagnostic(
            f"{file.result.path}: {', '.join(addresses)} {message}",
            hint=complete_commands(hint, [file.result.path], options),
        )


def _print_unmatched_mirrors(file: LockedFile) -> None:
    providers = file.result.review.providers if file.result.review and not file.write_error else ()
    addresses = [str(provider.address) for provider in providers if any(row.needs_consent for row in provider.rows)]
    if addresses:
        print_diagnostic(
            f"{file.result.path}: did not add the mirror's hashes for {', '.join(addresses)}. Its packages "
            "may have been replaced: neither the lock file nor a trusted source confirms them",
            hint="if you have verified the mirror's packages yourself, run again with `--accept-unmatched-mirror`",
        )


def _format_diff(review: Review, after: bytes) -> Iterator[str]:
    for line in compute_diff(review.lock_file.data, after):
        yield f"  {line.text}" if line.sign is Sign.HUNK else f"  {line.sign}{line.text}"


def _format_signers(review: Review) -> Iterator[str]:
    """Describe the non-GPG signatures that cover the added hashes."""
    for address, change in review.changes.items():
        provider = review.get_provider(address)
        for description in describe_signed_additions(provider, change.add):
            yield f"{review.lock_file.path}: {address} {provider.entry.version}: {description}"


def _format_changes(review: Review, status: str) -> Iterator[str]:
    yield f"{review.lock_file.path}: {status}"
    for address, change in review.changes.items():
        provider = review.get_provider(address)
        yield f"  {address} {provider.entry.version}{_describe_migration(provider)}"
        yield from (f"    + {row.hash}  {row.label}" for row in provider.rows if row.hash in change.add)
        yield from _describe_extra_methods(review, provider, change.add)


def _describe_migration(provider: ProviderReview) -> str:
    """Describe an entry that OpenTofu would migrate from another registry."""
    old = provider.entry.moved_from
    if old is None:
        return ""
    warning = (
        ". Run `tofu init` to remove the old address from the lock file. Until then, `init -lockfile=readonly` fails"
    )
    return f", which OpenTofu installs instead of {old}{'' if provider.entry.beside_old else warning}"


def _describe_extra_methods(review: Review, provider: ProviderReview, added: Iterable[Hash]) -> Iterator[str]:
    if provider.audit is None:
        return
    beyond = find_extra_hashes(provider.audit, added, settings=review.settings, platforms=review.platforms)
    if beyond is not None:
        count = format_count(len(beyond.hashes), "hash", "hashes")
        yield (
            f"    · `init` adds hashes only from {beyond.method}; this list includes {count} from other "
            "installation methods"
        )
