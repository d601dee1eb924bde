"""Warn about what a proposed policy leaves out."""

from collections import defaultdict
from collections.abc import Collection, Iterable
from typing import Final

from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.steps import Warn
from lockwarden.core.reports.model.suggested_commands import complete_commands
from lockwarden.core.review.checks.official_signers import find_unofficial_signers
from lockwarden.core.review.outages.failed_requests import has_no_registry_host
from lockwarden.core.review.signers.origin_proposal import is_in_house_on_public_host
from lockwarden.core.review.signers.platform_proposal import PlatformProposal
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.text.amounts import summarize_names

_DECLARE_HINT: Final = "if you build such a provider yourself, name it in a `sources` block with `in_house = true`"


def suggest_declarations(audits: Collection[Audit], warn: Warn) -> None:
    if names := sorted({str(audit.address) for audit in audits if is_in_house_on_public_host(audit)}):
        warn(
            f"the public registry does not have {summarize_names(names, 3)}, so a stranger could publish that name",
            _DECLARE_HINT,
        )
    if names := sorted({str(audit.address) for audit in audits if has_no_registry_host(audit)}):
        warn(f"no registry responded for {summarize_names(names, 3)}", _DECLARE_HINT)


def warn_about_unofficial_keys(audits: Iterable[Audit], warn: Warn) -> None:
    """Warn once for each key, because a proxy signs every provider with the same one."""
    providers: defaultdict[str, set[str]] = defaultdict(set)
    for audit in audits:
        for fingerprint in find_unofficial_signers(audit):
            providers[fingerprint].add(str(audit.address))
    for fingerprint, addresses in providers.items():
        names = sorted(addresses)
        warn(
            f"no key is pinned for {summarize_names(names, 3)}, because the signer {fingerprint} is not the "
            "publisher's official key",
            "if the publisher's website lists this fingerprint, or your own proxy signs with it, "
            f"run `lockwarden pin {names[0] if len(names) == 1 else 'PROVIDER'} {fingerprint}`",
        )


def warn_about_missing_platforms(
    proposal: PlatformProposal, lock_files: Collection[LockFile], options: AuditOptions, warn: Warn
) -> None:
    required = set(proposal.common).union(*(requirement.platforms for requirement in proposal.partial))
    if missing := sorted(set(map(str, options.named_platforms)) - required):
        hint = "run " + quote_command("lock") + ", then repeat this command"
        warn(
            f"the policy does not require {', '.join(missing)}, for which some providers lack a confirmed hash",
            complete_commands(hint, [file.path for file in lock_files], options.repeated),
        )
    for requirement in proposal.partial:
        warn(
            f"a `require` block of the policy leaves out {requirement.describe()}",
            "when you add a provider, make sure that the block's `providers` list matches it",
        )
