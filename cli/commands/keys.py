"""`lockwarden keys`: show the signing keys of locked providers and their validity."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import print_load_errors, print_skipped_paths, print_styled, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.batch import LockedRelease, collect_audits
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.authentication.keys.fingerprints import read_fingerprint
from lockwarden.core.reports.json.keys import render_keys_json
from lockwarden.core.reports.model.policy_lines import format_context_lines
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.keys import (
    collect_locked_hashes,
    format_keys,
    format_other_signatures,
    format_unknown_issuers,
    rank_release,
)
from lockwarden.core.reports.text.report import has_only_load_error, join_escaped
from lockwarden.core.review.exit_codes import combine_exit_codes, select_exit_code
from lockwarden.core.review.signers.key_use import (
    KeyUse,
    collect_key_uses,
    explain_missing_key,
    find_unknown_issuers,
    get_signatures_exit_code,
    list_signer_fingerprints,
)
from lockwarden.core.review.signers.other_signatures import collect_run_signings
from lockwarden.core.review.signers.trusted_keys import list_key_standings
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.discovery.lock_files import load_lock_files
from lockwarden.core.workspace.discovery.named_releases import substitute_releases


def run_keys(
    paths: tuple[str, ...],
    raw_options: RawOptions,
    *,
    output_format: str,
    armor: str | None = None,
    releases: Sequence[str] = (),
    recursive: bool = False,
) -> int:
    """Verify the signature of every locked release, print the keys and return the exit code.

    If `armor` is a fingerprint, export only that key. Raises InputError if no source published it.
    `releases` replace the locked ones.
    """
    fingerprint = None if armor is None else read_fingerprint(armor)
    parsed_options = load_options(raw_options, paths, recursive=recursive)
    # Keys come from release metadata, so no packages need to be downloaded.
    options = replace(parsed_options, platforms=PlatformChoice(requested=frozenset()))
    runtime = build_command_runtime(options, paths, recursive=recursive)
    finder = create_context_loader(options, runtime)
    loaded = load_lock_files(paths, finder, recursive=recursive, client=options.client)
    if releases:
        loaded = replace(loaded, files=tuple(substitute_releases(loaded.files, releases, finder)))
    print_load_errors(loaded.files, options.repeated)
    print_skipped_paths(loaded.skipped)
    result = replace(run_audits(loaded.files, options, runtime), left_out=loaded.skipped)
    audits = _list_verified_audits(result)
    uses = collect_key_uses(
        review.context.merge_keys(audit) for review in result.reviews for audit in collect_audits(review).values()
    )
    unusable = any(file.review is None for file in result.files)
    # A release that the user named and no source has must not look like one without a problem.
    is_missing = bool(releases) and any(audit.summary is None for audit in audits)
    code = combine_exit_codes(
        (select_exit_code(unusable=unusable, incomplete=is_missing), get_signatures_exit_code(audits))
    )
    if fingerprint is not None:
        write_stdout(_export_key(uses, fingerprint))
    elif output_format == "json":
        write_stdout(render_keys_json(result, uses, code, find_unknown_issuers(audits)))
    elif not has_only_load_error(result):
        print_styled(join_escaped(_format_keys(result, audits, uses)))
    return int(code)


def _list_verified_audits(result: RunResult) -> list[Audit]:
    """A release appears without a key if any root's policy lacks the key that the registry lacks."""
    audits = collect_audits(*result.reviews)
    verified: defaultdict[LockedRelease, list[Audit]] = defaultdict(list)
    for review in result.reviews:
        for release in collect_audits(review):
            verified[release].append(review.context.verify(audits[release]))
    return [min(own, key=lambda audit: bool(list_signer_fingerprints(audit))) for own in verified.values()]


def _export_key(uses: Iterable[KeyUse], fingerprint: str) -> str:
    """Return the armored block as published. It is unauthenticated and may contain other keys too."""
    for use in uses:
        if use.key.fingerprint == fingerprint:
            return join_escaped(use.key.armor.splitlines())
    raise InputError(
        f"cannot export key {fingerprint}: no source returned it for the locked providers",
        hint="run `lockwarden keys` to list the available keys",
    )


def _format_keys(result: RunResult, audits: Sequence[Audit], uses: Iterable[KeyUse]) -> Iterator[str]:
    for file in result.files:
        if file.review is None:
            yield f"{file.path}: cannot be read, so its keys are not listed"
    if result.reviews and not audits:
        yield "No providers are locked."
    locked = collect_locked_hashes(entry for review in result.reviews for entry in review.lock_file.entries)
    yield from format_keys(uses, partial(list_key_standings, result.reviews), locked)
    yield from format_unknown_issuers(find_unknown_issuers(audits))
    others = collect_run_signings(result.reviews)
    yield from format_other_signatures(others, locked)
    has_registry = any(not audit.is_in_house for audit in audits)
    if has_registry and all(audit.origin is None for audit in audits):
        yield from ("",) if others else ()
        yield (
            "No GPG keys found: only mirrors were queried, and they publish none. Add `--with-origin` to query "
            "the origin registry."
        )
        yield from ("", *format_context_lines(result))
        return
    yield from _format_missing_keys(audits)
    yield from ("", *format_context_lines(result))


def _format_missing_keys(audits: Iterable[Audit]) -> Iterator[str]:
    """Group releases without a key by reason. If the registry did not respond, the key is unknown, not absent."""
    groups: defaultdict[tuple[str, str, str], list[str]] = defaultdict(list)
    for audit in sorted(audits, key=rank_release):
        name = f"{audit.address} {audit.version}"
        if audit.is_in_house:
            groups["No key known", "in-house, so no registry was queried", ""].append(name)
        elif audit.origin is None:
            reason = "the origin registry was not queried, and mirrors do not publish signing keys"
            groups["No key", reason, ""].append(name)
        for result in audit.source_answers:
            if result.source.is_origin and not result.keys:
                reason, responded = explain_missing_key(result), result.outcome is Outcome.ANSWERED
                groups[("No key", reason, "") if responded else ("No key known", reason, result.hint)].append(name)
    for (heading, reason, hint), names in groups.items():
        yield ""
        yield f"{heading} for {', '.join(names)}: {reason}"
        if hint:
            yield f"  → {hint}"
