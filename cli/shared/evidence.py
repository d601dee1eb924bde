"""The `--evidence` option of `check` and the TUI."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.audit.options import AuditOptions, RawOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.values.errors import InputError

if TYPE_CHECKING:
    from lockwarden.core.audit.evidence_replay import OpenedEvidence


def apply_evidence(
    raw_options: RawOptions, options: AuditOptions, runtime: Runtime, *, with_modules: bool = False
) -> tuple[OpenedEvidence | None, AuditOptions, Runtime]:
    """Open the bundle, if any, and return it with options and a runtime that use it instead of the network.

    Raises InputError for an invalid bundle or an option that needs the network.
    """
    if raw_options.evidence is None:
        return None, options, runtime
    from lockwarden.core.audit.evidence_files import EvidenceTrust, open_evidence, parse_max_age

    network_options = (
        ("--source", bool(raw_options.source)),
        ("--with-origin", raw_options.with_origin),
        ("--fresh", raw_options.fresh),
        ("--modules", with_modules),
        ("--insecure-http", bool(raw_options.insecure_http)),
        ("--token-host", bool(raw_options.token_host)),
    )
    for name, is_set in network_options:
        if is_set:
            raise InputError(
                f"`{name}` cannot be combined with `--evidence`, which only replays the requests in the bundle",
                hint=f"remove `{name}` or `--evidence`",
            )
    trust = EvidenceTrust(signers=raw_options.evidence_signers, max_age=parse_max_age(raw_options.evidence_max_age))
    evidence = open_evidence(raw_options.evidence, runtime, trust, directory=Path.cwd())
    return (
        evidence,
        evidence.build_replay_options(options, platforms_named=bool(raw_options.platform)),
        runtime.with_evidence(evidence),
    )
