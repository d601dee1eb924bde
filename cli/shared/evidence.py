"""The `--evidence` option of `check` and the TUI."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.audit.options import AuditOptions, GivenOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.values.errors import InputError

if TYPE_CHECKING:
    from lockwarden.core.audit.evidence_replay import OpenedEvidence


def with_evidence(
    given: GivenOptions, options: AuditOptions, runtime: Runtime, *, with_modules: bool = False
) -> tuple[OpenedEvidence | None, AuditOptions, Runtime]:
    """Open the bundle, if any, and return it with options and a runtime that use it instead of the network.

    Raises InputError for an invalid bundle or an option that needs the network.
    """
    if given.evidence is None:
        return None, options, runtime
    from lockwarden.core.audit.evidence_files import EvidenceTrust, open_evidence, read_age

    network_options = (
        ("--source", bool(given.source)),
        ("--fresh", given.fresh),
        ("--modules", with_modules),
        ("--insecure-http", bool(given.insecure_http)),
        ("--token-host", bool(given.token_host)),
    )
    for name, is_set in network_options:
        if is_set:
            raise InputError(
                f"`{name}` cannot be combined with `--evidence`, which only replays the requests in the bundle",
                hint=f"remove `{name}` or `--evidence`",
            )
    trust = EvidenceTrust(signers=given.evidence_signers, max_age=read_age(given.evidence_max_age))
    evidence = open_evidence(given.evidence, runtime, trust, directory=Path.cwd())
    return evidence, evidence.options(options, platforms_named=bool(given.platform)), runtime.answered_by(evidence)
