"""`lockwarden lock`: add verified hashes without prompting. Never removes a hash."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.cli.shared.output import complain, complain_of, out, show, tell_left_out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.progress import progress
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core.audit.options import GivenOptions
from lockwarden.core.audit.process_runtime import finder_for
from lockwarden.core.commands.lock import LockedFile, add_hashes
from lockwarden.core.reports.model.diffs import Sign, difference
from lockwarden.core.reports.text.report import shown, text_report
from lockwarden.core.review.editing.write_warnings import signed_additions
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.recorded_sources import beyond_first
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.hashes import Hash
from lockwarden.core.workspace.lock_files import load_all


def lock(
    paths: tuple[str, ...],
    given: GivenOptions,
    *,
    recursive: bool = False,
    dry_run: bool = False,
    diff: bool = False,
    accept_unmatched_mirror: bool = False,
) -> int:
    """Add hashes, print the changes and return the exit code of `check` for the updated files.

    The code is nonzero if a requested platform could not be locked. `dry_run` gives the same result without writing.
    """
    options = options_here(given, paths, recursive=recursive)
    runtime = process_runtime(options, paths, recursive=recursive)
    loaded = load_all(paths, finder_for(options, runtime), recursive=recursive, client=options.client)
    complain_of(loaded.files)
    tell_left_out(loaded.left_out)
    with progress() as report:
        result = run_to_end(
            add_hashes(
                loaded.files, options, runtime, report, dry_run=dry_run, accept_unmatched_mirror=accept_unmatched_mirror
            )
        )
    result = replace(result, run=replace(result.run, left_out=loaded.left_out))
    for file in result.files:
        _print_update(file, diff=diff)
    show(text_report(result.run), result.run)
    for file in result.files:
        _print_missing_platforms(file)
        _print_unmatched_mirrors(file)
    return int(result.exit_code)


def _print_update(file: LockedFile, *, diff: bool) -> None:
    if file.write_error is not None:
        complain(file.write_error.message, hint=file.write_error.hint)
    elif file.update is not None:
        out(shown(_signed(file.update.review)))
        show(shown(_changes(file.update.review, "written" if file.written else "would be written")))
        if diff:
            out(shown(_difference(file.update.review, file.update.content)))
    elif file.result.review is not None:
        show(shown([f"{file.result.path}: {'not changed' if file.refused else 'nothing to add'}"]))


def _print_missing_platforms(file: LockedFile) -> None:
    groups: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for missing in file.missing:
        message = f"{'is not' if missing.heard else 'could not be'} locked for {missing.platform}"
        groups[f"{message}{f': {missing.why}' if missing.why else ''}", missing.hint].append(str(missing.address))
    for (message, hint), addresses in groups.items():
        complain(f"{file.result.path}: {', '.join(addresses)} {message}", hint=hint)


def _print_unmatched_mirrors(file: LockedFile) -> None:
    providers = file.result.review.providers if file.result.review and not file.write_error else ()
    addresses = [str(provider.address) for provider in providers if any(row.needs_consent for row in provider.rows)]
    if addresses:
        complain(
            f"{file.result.path}: refusing to lock mirror packages that match no locked hash: {', '.join(addresses)}",
            hint="if you have verified the packages, run again with `--accept-unmatched-mirror`",
        )


def _difference(review: Review, after: bytes) -> Iterator[str]:
    for line in difference(review.lock_file.data, after):
        yield f"  {line.text}" if line.sign is Sign.PLACE else f"  {line.sign}{line.text}"


def _signed(review: Review) -> Iterator[str]:
    """Describe the non-GPG signatures that cover the added hashes."""
    for address, change in review.changes.items():
        provider = review.provider(address)
        for description in signed_additions(provider, change.add):
            yield f"{review.lock_file.path}: {address} {provider.entry.version}: {description}"


def _changes(review: Review, done: str) -> Iterator[str]:
    yield f"{review.lock_file.path}: {done}"
    for address, change in review.changes.items():
        provider = review.provider(address)
        yield f"  {address} {provider.entry.version}{_made_of(provider)}"
        yield from (f"    + {row.hash}  {row.label}" for row in provider.rows if row.hash in change.add)
        yield from _beyond_first(review, provider, change.add)


def _made_of(provider: ProviderReview) -> str:
    """Describe an entry that OpenTofu would migrate from another registry."""
    old = provider.entry.moved_from
    if old is None:
        return ""
    warning = ". `init -lockfile=readonly` fails until `init` has removed the old entry"
    return f", migrated for OpenTofu from {old}{'' if provider.entry.beside_old else warning}"


def _beyond_first(review: Review, provider: ProviderReview, added: Iterable[Hash]) -> Iterator[str]:
    if provider.audit is None:
        return
    beyond = beyond_first(provider.audit, added, settings=review.settings, platforms=review.platforms)
    if beyond is not None:
        count = counted(len(beyond.hashes), "hash", "hashes")
        yield f"    · {count} from other installation methods (`init` records only those from {beyond.method})"
