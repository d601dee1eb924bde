"""Append a rule to a policy file, preserving the existing bytes.

The result is parsed again to verify that the new rule is the only change.
"""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.keys.fingerprints import read_fingerprint
from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.terraform.hcl.writing import NamedValue, append_hcl_block, format_hcl_block
from lockwarden.core.trust.policy.deny_blocks import parse_for_both_registries
from lockwarden.core.trust.policy.model import (
    NO_POLICY,
    POLICY_FILE_NAME,
    DenyRule,
    GpgKeyFile,
    Policy,
    PolicyRequirement,
    Rule,
    SavedSources,
    TrustedKey,
    TrustedMirror,
    name_key_file,
)
from lockwarden.core.trust.policy.other_signers import MAX_OWNER_LENGTH
from lockwarden.core.trust.policy.pin_comments import PinComment, format_pin_comment
from lockwarden.core.trust.policy.read import DENY, MIRROR, REQUIRE, SIGNING_KEY, SOURCES, read_policy
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import OwnFileEditError, PolicyError
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.urls.mirror_locations import mirror_location
from lockwarden.core.values.urls.tokens import has_url_token, hide_url_tokens

HEADER: Final = """\
# Trusted signing keys and mirrors for the providers in this repository.
# Lockwarden checks every lock file in the repository against this policy.
"""
_PLACEHOLDER_DIRECTORY: Final = Path("/")
"""Base for relative paths when comparing the policy before and after an edit."""
_NewRule = TrustedKey | TrustedMirror | SavedSources | DenyRule | PolicyRequirement
_NO_RULE: Final = Rule("", 0)


def parse_generated_policy(data: bytes) -> Policy:
    """Parse a policy that Lockwarden has generated and not yet written. It refers to no other file."""
    return read_policy(data, path=POLICY_FILE_NAME, folder=_PLACEHOLDER_DIRECTORY)


def with_signing_key(
    policy: Policy,
    fingerprint: str,
    owner: str,
    patterns: Iterable[ProviderPattern],
    *,
    comment: PinComment | None = None,
    has_key_file: bool = False,
) -> bytes:
    """Return the policy's content with a `signing_key` block appended, below its optional comment.

    `owner` is informational: it is omitted if empty and truncated if too long. Raises InputError for an invalid
    fingerprint, and OwnFileEditError if the result does not parse as expected (for example, a duplicate rule).
    """
    key = TrustedKey(
        rule=_NO_RULE,
        fingerprint=read_fingerprint(fingerprint),
        owner=owner[:MAX_OWNER_LENGTH],
        providers=tuple(patterns),
    )
    for denial in policy.denials:
        is_unconditional = not denial.providers and not denial.exceptions and denial.versions is None
        if denial.signing_key == key.fingerprint and is_unconditional:
            raise OwnFileEditError(f"cannot pin the key, because {denial.rule} denies it: “{denial.reason}”")
    settings: list[NamedValue] = [("owner", key.owner)] if key.owner else []
    if has_key_file:
        settings.append(("public_key", name_key_file(key.fingerprint)))
    settings.append(("providers", tuple(provider.text for provider in key.providers)))
    heading = "" if comment is None else format_pin_comment(comment)
    return _append_rule(policy, heading + format_hcl_block(SIGNING_KEY, key.fingerprint, settings), key)


def add_pin(
    policy: Policy,
    key: KeySeen,
    patterns: Sequence[ProviderPattern],
    *,
    comment: PinComment | None = None,
    key_file: GpgKeyFile | None = None,
) -> Policy:
    """Like `with_signing_key`, but return a policy, so that several keys can be pinned in one write."""
    owner = next(iter(key.user_ids), "")
    rules = parse_generated_policy(with_signing_key(NO_POLICY, key.fingerprint, owner, patterns)).keys
    data = with_signing_key(
        policy, key.fingerprint, owner, patterns, comment=comment, has_key_file=key_file is not None
    )
    if key_file is not None:
        rules = tuple(rule.with_key_file(key_file) for rule in rules)
    return replace(policy, data=data, keys=(*policy.keys, *rules))


def add_required_platforms(
    policy: Policy, patterns: Sequence[str], platforms: Sequence[str], schemes: Sequence[str]
) -> Policy:
    """Return the policy with a `require` block appended. Raises OwnFileEditError like `with_signing_key`."""
    requirement = PolicyRequirement(
        rule=_NO_RULE,
        providers=tuple(map(ProviderPattern.parse, patterns)),
        platforms=frozenset(map(Platform.parse, platforms)),
        schemes=frozenset(schemes),
    )
    settings: list[NamedValue] = [("providers", patterns), ("platforms", platforms)]
    if schemes:
        settings.append(("schemes", schemes))
    data = _append_rule(policy, format_hcl_block(REQUIRE, "", settings), requirement)
    return replace(policy, data=data, requirements=(*policy.requirements, requirement))


def with_mirror(
    policy: Policy, location: str, trusted: bool, patterns: Iterable[ProviderPattern], *, comment: str = ""
) -> bytes:
    """Return the policy's content with a `mirror` block appended, below an optional one-line comment.

    A relative `location` is relative to the policy file. Raises InputError for an invalid location, and
    OwnFileEditError if it may hold a token or the result does not parse as expected.
    """
    normalized = _parse_shared_location(location)
    label = normalized if "://" in location else location
    mirror = TrustedMirror(rule=_NO_RULE, location=normalized, trusted=trusted, providers=tuple(patterns))
    settings: list[NamedValue] = [
        ("trusted", trusted),
        ("providers", tuple(provider.text for provider in mirror.providers)),
    ]
    heading = f"# {escape_controls(comment)}\n" if comment else ""
    return _append_rule(policy, heading + format_hcl_block(MIRROR, label, settings), mirror)


def with_sources(
    policy: Policy, mirrors: Iterable[str], patterns: Iterable[ProviderPattern], *, with_origin: bool
) -> bytes:
    """Return the policy's content with a `sources` block appended, unless a block already has that effect.

    Locations and errors are as for `with_mirror`.
    """
    locations = {_parse_shared_location(text): text for text in mirrors}
    saved = SavedSources(rule=_NO_RULE, providers=tuple(patterns), mirrors=tuple(locations), with_origin=with_origin)
    existing = read_policy(policy.data, path=policy.path, folder=_PLACEHOLDER_DIRECTORY).sources
    if any(_includes_sources(rule, saved) for rule in existing):
        return policy.data
    settings: list[NamedValue] = [("providers", tuple(provider.text for provider in saved.providers))]
    if locations:
        settings.append(("mirrors", tuple(url if "://" in text else text for url, text in locations.items())))
    if with_origin:
        settings.append(("with_origin", True))
    return _append_rule(policy, format_hcl_block(SOURCES, "", settings), saved)


def _parse_shared_location(text: str) -> str:
    """The policy is committed, so everyone who can read the repository would get a token in a mirror's URL."""
    location = mirror_location(text, directory=_PLACEHOLDER_DIRECTORY)
    if has_url_token(location):
        raise OwnFileEditError(
            f"cannot add {hide_url_tokens(location)} to the policy, because the URL's path seems to contain a token",
            hint="move the token to a `credentials` block in the CLI configuration. If the path is no secret, "
            "edit the policy by hand",
        )
    return location


def _includes_sources(rule: SavedSources, other: SavedSources) -> bool:
    has_providers = all(any(own.includes(pattern) for own in rule.providers) for pattern in other.providers)
    has_origin = rule.with_origin or not other.with_origin
    return has_providers and has_origin and set(other.mirrors) <= set(rule.mirrors)


def with_denial(
    policy: Policy, reason: str, *, providers: Sequence[str] = (), versions: str = "", signing_key: str = ""
) -> bytes:
    """Return the policy's content with a `deny` block appended. Empty settings are omitted.

    Raises InputError for an invalid setting, and OwnFileEditError if the result does not parse as expected.
    """
    patterns = tuple(pattern for text in providers for pattern in parse_for_both_registries(text))
    denial = DenyRule(rule=_NO_RULE, reason=reason, providers=patterns)
    settings: list[NamedValue] = []
    if providers:
        settings.append(("providers", providers))
    if versions:
        denial = replace(denial, versions=VersionConstraints.parse(versions))
        settings.append(("versions", versions))
    if signing_key:
        denial = replace(denial, signing_key=read_fingerprint(signing_key))
        settings.append(("signing_key", denial.signing_key))
    settings.append(("reason", reason))
    return _append_rule(policy, format_hcl_block(DENY, "", settings), denial)


def _append_rule(policy: Policy, block: str, rule: _NewRule) -> bytes:
    path = policy.path or POLICY_FILE_NAME
    data = append_hcl_block(policy.data, block if policy.data else f"{HEADER}\n{block}")
    try:
        before = read_policy(policy.data, path=path, folder=_PLACEHOLDER_DIRECTORY)
        after = read_policy(data, path=path, folder=_PLACEHOLDER_DIRECTORY)
    except PolicyError as error:
        raise OwnFileEditError(
            f"cannot add the rule to {path}: {error.diagnostics[0].message}",
            hint=error.hint or f"fix this error in {path}, then add the rule again",
        ) from error
    keys, mirrors = len(before.keys), len(before.mirrors)
    sources, denials = len(before.sources), len(before.denials)
    requirements = len(before.requirements)
    existing = replace(
        after,
        data=before.data,
        keys=after.keys[:keys],
        mirrors=after.mirrors[:mirrors],
        sources=after.sources[:sources],
        denials=after.denials[:denials],
        requirements=after.requirements[:requirements],
    )
    new: tuple[_NewRule, ...] = (
        *after.keys[keys:],
        *after.mirrors[mirrors:],
        *after.sources[sources:],
        *after.denials[denials:],
        *after.requirements[requirements:],
    )
    added = [replace(new_rule, rule=_NO_RULE) for new_rule in new]
    if existing != before or added != [rule] or not data.startswith(policy.data):
        raise OwnFileEditError(
            f"cannot add the rule to {path} safely: a trial edit did not produce the expected rules, so the "
            "file was not changed"
        )
    return data
