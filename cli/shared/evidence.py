"""The `--evidence` option of `check` and the TUI."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions, RawOptions
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.values.errors import InputError

if TYPE_CHECKING:
    from lockwarden.core.audit.bundle_replay import OpenedEvidence


def apply_evidence(
    raw_options: RawOptions, options: AuditOptions, runtime: Runtime
) -> tuple[OpenedEvidence | None, AuditOptions, Runtime]:
    """Open the bundle, if any, and return it with options and a runtime that use it instead of the network.

    Only the mirrors in `--source` are queried. Raises InputError for an invalid bundle or a conflicting option.
    """
    if raw_options.evidence is None:
        return None, options, runtime
    from lockwarden.core.commands.bundle.opening import EvidenceTrust, open_evidence, parse_max_age

    mirrors = options.sources if raw_options.source else ()
    kinds = {spec.kind for spec in mirrors}
    if options.offline and any(kind.traits.is_mirror and kind.traits.is_remote for kind in kinds):
        raise InputError(
            "cannot query the mirror in `--source` because `--offline` disables the network", hint="remove `--offline`"
        )
    network_options = (
        ("--source direct", SourceKind.DIRECT in kinds),
        ("--with-origin", raw_options.with_origin),
        ("--fresh", raw_options.fresh),
        ("--modules", bool(raw_options.with_modules)),
        ("--fetch-modules", raw_options.fetch_modules),
        ("--fetch-known-modules", raw_options.fetch_known_modules),
        ("--insecure-http", bool(raw_options.insecure_http) and not mirrors),
        ("--token-host", bool(raw_options.token_host) and not mirrors),
    )
    for name, is_set in network_options:
        if is_set:
            raise InputError(
                f"`{name}` cannot be combined with `--evidence`, which uses saved responses instead of the network",
                hint=f"remove `{name}` or `--evidence`",
            )
    trust = EvidenceTrust(signers=raw_options.evidence_signers, max_age=parse_max_age(raw_options.evidence_max_age))
    evidence = open_evidence(raw_options.evidence, runtime, trust, directory=Path.cwd()).with_mirrors(mirrors)
    return (
        evidence,
        evidence.build_replay_options(options, platforms_named=bool(raw_options.platform)),
        runtime.with_evidence(evidence),
    )
