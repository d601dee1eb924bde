"""`lockwarden keys`: show the signing keys of locked providers and their validity."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import complain_of, out, show, tell_left_out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core.audit.batch import audits_of
from lockwarden.core.audit.options import GivenOptions
from lockwarden.core.audit.process_runtime import finder_for
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.evidence.source_answers import Audit, Outcome
from lockwarden.core.reports.json.keys import json_keys
from lockwarden.core.reports.model.policy_lines import standards_lines
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.keys import key_lines, other_lines, unknown_issuer_lines
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import code_for, worst
from lockwarden.core.review.signers.key_use import KeyUse, code_of_signatures, key_uses, unknown_issuers, why_no_key
from lockwarden.core.review.signers.other_signatures import signings_in_run
from lockwarden.core.review.signers.trusted_keys import trust_in_run
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.fingerprints import read_fingerprint
from lockwarden.core.workspace.lock_files import load_all


def keys(
    paths: tuple[str, ...], given: GivenOptions, *, form: str, armor: str | None = None, recursive: bool = False
) -> int:
    """Verify the signature of every locked release, print the keys and return the exit code.

    If `armor` is a fingerprint, export only that key. Raises InputError if no source published it.
    """
    fingerprint = None if armor is None else read_fingerprint(armor)
    parsed_options = options_here(given, paths, recursive=recursive)
    # Keys come from release metadata, so no packages need to be downloaded.
    options = replace(parsed_options, platforms=PlatformChoice(wanted=frozenset()))
    runtime = process_runtime(options, paths, recursive=recursive)
    loaded = load_all(paths, finder_for(options, runtime), recursive=recursive)
    complain_of(loaded.files)
    tell_left_out(loaded.left_out)
    result = replace(run_audits(loaded.files, options, runtime), left_out=loaded.left_out)
    audits = tuple(audits_of(*result.reviews).values())
    uses = key_uses(audits)
    unusable = any(file.review is None for file in result.files)
    code = worst((code_for(unusable=unusable), code_of_signatures(audits)))
    if fingerprint is not None:
        out(_armor(uses, fingerprint))
    elif form == "json":
        out(json_keys(result, uses, code, unknown_issuers(audits)))
    else:
        show(shown(_text(result, audits, uses)))
    return int(code)


def _armor(uses: Iterable[KeyUse], fingerprint: str) -> str:
    """Return the armored block as published. It is unauthenticated and may contain other keys too."""
    for use in uses:
        if use.key.fingerprint == fingerprint:
            return shown(use.key.armor.splitlines())
    raise InputError(
        f"no source returned the key {fingerprint}", hint="run `lockwarden keys` to list the available keys"
    )


def _text(result: RunResult, audits: Sequence[Audit], uses: Iterable[KeyUse]) -> Iterator[str]:
    for file in result.files:
        if file.review is None:
            yield f"{file.path}: Cannot be read"
    if result.reviews and not audits:
        yield "No providers are locked."
    yield from key_lines(uses, partial(trust_in_run, result.reviews))
    yield from unknown_issuer_lines(unknown_issuers(audits))
    others = signings_in_run(result.reviews)
    yield from other_lines(others)
    if audits and not any(source_result.source.is_origin for audit in audits for source_result in audit.source_answers):
        yield from ("",) if others else ()
        yield "No GPG keys found: only origin registries publish them. Add `--source direct`."
        yield from ("", *standards_lines(result))
        return
    yield from _keyless(audits)
    yield from ("", *standards_lines(result))


def _keyless(audits: Iterable[Audit]) -> Iterator[str]:
    """Group releases without a key by reason. If the registry did not respond, the key is unknown, not absent."""
    groups: defaultdict[tuple[str, str, str], list[str]] = defaultdict(list)
    for audit in audits:
        name = f"{audit.address} {audit.version}"
        if audit.origin is None:
            groups["No key", "its configured sources do not publish keys", ""].append(name)
        for result in audit.source_answers:
            if result.source.is_origin and not result.keys:
                reason, responded = why_no_key(result), result.outcome is Outcome.ANSWERED
                groups[("No key", reason, "") if responded else ("No key known", reason, result.hint)].append(name)
    for (heading, reason, hint), names in groups.items():
        yield ""
        yield f"{heading} for {', '.join(names)}: {reason}"
        if hint:
            yield f"  → {hint}"
