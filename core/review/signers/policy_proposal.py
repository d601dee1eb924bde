"""Propose a policy from an audit of the current lock files, for the user to review.

It pins the current signing keys. This is trust on first use: an audit cannot prove that they are the right keys.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import date
from itertools import chain
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.copies import select_current_copies
from lockwarden.core.authentication.keys.official import OFFICIAL_KEYS, find_official_key
from lockwarden.core.authentication.keys.signing_keys import KeySeen, KeyState
from lockwarden.core.review.checks.official_signers import find_unofficial_signers
from lockwarden.core.review.signers.platform_proposal import PartialRequirement, propose_platforms
from lockwarden.core.review.signers.policy_evidence import EntrySigners, summarize_entries
from lockwarden.core.review.signers.signers_proposal import propose_other_signers
from lockwarden.core.review.verdicts.package_approvals import DownloadedPackage
from lockwarden.core.terraform.hcl.writing import NamedValue, format_hcl_block
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.trust.policy.other_signers import MAX_OWNER_LENGTH
from lockwarden.core.trust.policy.pins import has_checksum_documents, signers_by_document
from lockwarden.core.trust.policy.read import REQUIRE, SIGNING_KEY
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.core.values.text.printable import escape_controls

_ALL_PROVIDERS: Final = "*/*/*"
_HEADER: Final = """\
# Lockwarden policy. It applies to every lock file in this directory and its subdirectories.
#
# Generated on {day} from the keys that the sources served. Before relying on it, compare the fingerprints with
# those that the publishers list elsewhere. An attacker who controls a registry can also replace its keys.
"""
_MAX_USER_IDS: Final = 3


def propose_policy(
    audits: Iterable[Audit],
    lock_files: Iterable[LockFile],
    *,
    today: date,
    platforms: Collection[Platform] = (),
    approved: Collection[DownloadedPackage] = (),
    undecided: Collection[ProviderAddress] = (),
    has_all_lock_files: bool = False,
) -> bytes:
    """Return a policy that the lock files satisfy, as far as the audits could confirm.

    A key is pinned only if its accepted signature covers the locked hashes and none contradicts it. If a provider has
    an official key, no other key is pinned for it. Providers without a pin are listed in a comment with the reason.
    The `undecided` providers have a new signer, so they get no pin either.
    """
    by_release = {(audit.address, audit.version): audit for audit in audits}
    entries = summarize_entries(by_release.values(), lock_files, approved)
    entries = _unpin_partly_signed(entries, by_release.values())
    entries = _unpin_unofficial(entries, by_release.values())
    entries = _unpin_undecided(entries, undecided)
    served_keys = (key for audit in by_release.values() for result in audit.source_answers for key in result.keys)
    keys = {key.fingerprint: key for key in select_current_copies(served_keys)}
    parts = [_HEADER.format(day=today.isoformat())]
    parts += [block for _, block in sorted(_render_key_blocks(entries, keys, today))]
    parts += [_render_comment(lines) for lines in propose_other_signers(by_release.values())]
    parts += _render_requirements(entries, platforms, has_all_lock_files=has_all_lock_files)
    parts += _render_caveats(entries)
    return "\n".join(parts).encode("utf-8", "replace")


def _unpin_partly_signed(entries: Iterable[EntrySigners], audits: Iterable[Audit]) -> list[EntrySigners]:
    """Pin no key for a provider that is also locked at an unsigned version, because a pin applies to every version."""
    unsigned = {
        audit.address: audit.version
        for audit in audits
        if audit.origin is not None and has_checksum_documents(audit.origin) and not signers_by_document(audit.origin)
    }
    result = []
    for entry in entries:
        if entry.signers and (version := unsigned.get(entry.entry.address)):
            reason = f"version {version} is locked too, and it has no accepted signature"
            result.append(replace(entry, signers=frozenset(), covered=False, no_pin_reason=reason))
        else:
            result.append(entry)
    return result


def _explain_unofficial_signers(audits: Iterable[Audit]) -> dict[ProviderAddress, str]:
    """Return why the proposal pins no key, for each provider with a release that its official key did not sign."""
    reasons = {}
    for audit in audits:
        official = find_official_key(audit.address)
        signers = find_unofficial_signers(audit)
        if official is not None and signers:
            reasons[audit.address] = (
                f"version {audit.version} is signed by {' and '.join(sorted(signers))}, "
                f"which is not {official.publisher}'s official key"
            )
    return reasons


def _unpin_unofficial(entries: Iterable[EntrySigners], audits: Iterable[Audit]) -> list[EntrySigners]:
    """Leave out keys that are not a provider's official key, because a pin would silence `unofficial-key`."""
    reasons = _explain_unofficial_signers(audits)
    result = []
    for entry in entries:
        address = entry.entry.address
        official = find_official_key(address)
        if official is None or not entry.signers:
            result.append(entry)
        elif address in reasons:
            # A pin applies to every version, so pinning the official key here would fail the other release.
            result.append(replace(entry, signers=frozenset(), no_pin_reason=reasons[address]))
        else:
            result.append(replace(entry, signers=entry.signers & {official.fingerprint}))
    return result


def _unpin_undecided(entries: Iterable[EntrySigners], undecided: Collection[ProviderAddress]) -> list[EntrySigners]:
    """A change may bring a provider's first pins, so a generated one would let a stranger's key pass."""
    reason = "this change brings a signer that the repository has not accepted. See `lockwarden pin`"
    return [
        replace(entry, signers=frozenset(), no_pin_reason=reason)
        if entry.signers and entry.entry.address in undecided
        else entry
        for entry in entries
    ]


def _render_key_blocks(
    entries: Sequence[EntrySigners], keys: Mapping[str, KeySeen], day: date
) -> Iterator[tuple[tuple[str, ...], str]]:
    """Yield each key's provider patterns (for sorting) and its block."""
    for fingerprint in {signer for entry in entries for signer in entry.signers}:
        signed = [entry for entry in entries if fingerprint in entry.signers]
        releases = len({(entry.entry.address, entry.entry.version) for entry in signed})
        comments = [f"First seen on {day}. This key signed {releases} of the locked releases."]
        settings: list[NamedValue] = []
        key = keys.get(fingerprint)
        if key is not None:
            comments += [f"User ID (unverified): {name}" for name in key.user_ids[:_MAX_USER_IDS]]
            comments.append(f"{key.algorithm}, {_describe_validity(key, day)}")
            owner = next((name.strip() for name in key.user_ids if name.strip()), "")
            settings += [("owner", escape_controls(owner)[:MAX_OWNER_LENGTH])] if owner else []
        mixed = {_get_namespace(entry.entry.address) for entry in entries if fingerprint not in entry.signers}
        # A wildcard would also trust this key for the providers that must be signed by the official key.
        mixed |= {namespace for namespace, official in OFFICIAL_KEYS.items() if fingerprint != official.fingerprint}
        patterns = _build_patterns((entry.entry.address for entry in signed), mixed)
        settings.append(("providers", patterns))
        yield patterns, _render_comment(comments) + format_hcl_block(SIGNING_KEY, fingerprint, settings)


def _describe_validity(key: KeySeen, day: date) -> str:
    if key.state is not KeyState.EXPIRED:
        return f"{key.state.label} on {day}"
    return "expired" if key.expires is None else f"expired on {key.expires:%Y-%m-%d}"


def _build_patterns(addresses: Iterable[ProviderAddress], mixed: set[tuple[str, str]]) -> tuple[str, ...]:
    """Use a namespace wildcard, or exact addresses for namespaces that are `mixed` with other providers."""
    texts: dict[tuple[str, str, str], str] = {}
    for address in addresses:
        host, namespace, name = address.sort_key
        if (host, namespace) in mixed:
            texts[host, namespace, name] = str(address)
        else:
            texts[host, namespace, ""] = f"{address.hostname}/{address.namespace}/*"
    return tuple(texts[key] for key in sorted(texts))


def _get_namespace(address: ProviderAddress) -> tuple[str, str]:
    return address.sort_key[:2]


def _render_requirements(
    entries: Sequence[EntrySigners], named: Collection[Platform], *, has_all_lock_files: bool
) -> Iterator[str]:
    """Require what all entries already satisfy. Require signatures and platforms only of providers that have them."""
    if not entries:
        return
    settings: list[NamedValue] = [("providers", (_ALL_PROVIDERS,))]
    signed = [entry.entry.address for entry in entries if entry.covered]
    if len(signed) == len(entries):
        settings.append(("signed", True))
    schemes, platforms, partial = propose_platforms(entries, named)
    settings += [("platforms", platforms)] if platforms else []
    settings += [("schemes", schemes)] if schemes else []
    hosts = {entry.entry.address.hostname.ascii: entry.entry.address.hostname.display for entry in entries}
    settings.append(("hosts", tuple(hosts[key] for key in sorted(hosts))))
    # A new root without a lock file would evade every pin.
    if has_all_lock_files:
        settings.append(("lock_file", True))
    yield format_hcl_block(REQUIRE, "", settings)
    for requirement in partial:
        yield _render_partial_requirement(requirement, schemes, entries)
    if signed and len(signed) < len(entries):
        others = {_get_namespace(entry.entry.address) for entry in entries if not entry.covered}
        unsigned = {entry.entry.address for entry in entries if not entry.covered}
        patterns = _build_patterns((address for address in signed if address not in unsigned), others)
        if patterns:
            yield format_hcl_block(REQUIRE, "", [("providers", patterns), ("signed", True)])


def build_patterns_without(left_out: Collection[ProviderAddress], entries: Iterable[EntrySigners]) -> tuple[str, ...]:
    """Return the `providers` of a block that is for all entries except those that it must leave out."""
    if not left_out:
        return (_ALL_PROVIDERS,)
    others = {entry.entry.address for entry in entries}.difference(left_out)
    return _build_patterns(others, set(map(_get_namespace, left_out)))


def _render_partial_requirement(
    requirement: PartialRequirement, schemes: tuple[str, ...], entries: Sequence[EntrySigners]
) -> str:
    patterns = build_patterns_without(requirement.left_out, entries)
    settings: list[NamedValue] = [("providers", patterns), ("platforms", requirement.platforms)]
    if schemes:
        settings.append(("schemes", schemes))
    comments = [f"This block leaves out {requirement.describe()}.", "Add each new provider that no pattern matches."]
    return _render_comment(comments) + format_hcl_block(REQUIRE, "", settings)


def _render_caveats(entries: Iterable[EntrySigners]) -> Iterator[str]:
    """List the providers that could not be fully pinned, so that the gap is visible."""
    unpinned = dict.fromkeys(
        f"No key is pinned for {entry.entry.address} {entry.entry.version}: {entry.no_pin_reason}"
        for entry in entries
        if entry.no_pin_reason
    )
    partly_signed = dict.fromkeys(
        f"Some locked hashes of {entry.entry.address} {entry.entry.version} are not in the signed checksums"
        for entry in entries
        if not entry.no_pin_reason and not entry.covered
    )
    if unpinned or partly_signed:
        yield _render_comment(chain(unpinned, partly_signed))


def _render_comment(lines: Iterable[str]) -> str:
    # Escape newlines, or untrusted text could end the comment and inject a rule.
    return "".join(f"# {escape_controls(line)}\n" for line in lines)
