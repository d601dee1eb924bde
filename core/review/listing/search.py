"""Select the rows of `lockwarden list`. A row that cannot be ruled out is kept."""

import re
from collections.abc import Collection, Iterable, Iterator
from typing import Final, Self

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.keys.fingerprints import read_fingerprint
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.review.listing.model import Column, ListedRelease, ListingNote
from lockwarden.core.values import Client, ProviderAddress, Version
from lockwarden.core.values.errors import InputError, InvalidAddressError, InvalidVersionError
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.values.text.argument_lists import split_lists, split_release

_SHORT_VERSION: Final = re.compile(r"\d+(\.\d+)?")
_KEY_ID: Final = re.compile(r"(?:0X)?([0-9A-F]{16})")
_MAX_CHOICES: Final = 20
_RELEASE_HINT: Final = "pass an existing path, or a provider such as hashicorp/aws or hashicorp/aws@5.80.0"


class ReleasePattern(Struct, frozen=True, kw_only=True):
    """A `PROVIDER[@VERSION]` argument."""

    name: str
    """A type, `NAMESPACE/TYPE` or a full address."""
    version: Version | None = None
    compared_numbers: int | None = None
    """Set for a short version. `5.80` means every 5.80.x, because a search for 5.80.0 alone could miss a root."""

    @classmethod
    def parse(cls, argument: str) -> Self:
        """Raises InputError."""
        name, version_text = split_release(argument)
        try:
            address = ProviderAddress.parse(name, default_registry=Client.OPENTOFU.default_registry)
            version = None if version_text is None else Version.parse(version_text)
        except (InvalidAddressError, InvalidVersionError) as error:
            raise InputError(
                f"“{argument}” is not a path or a provider ({error.message})", hint=_RELEASE_HINT
            ) from error

        # Use the normalised spelling, but only of the parts that the user gave.
        part_count = name.count("/") + 1
        name = "/".join(str(address).split("/")[-part_count:])
        if version_text is not None and _SHORT_VERSION.fullmatch(version_text):
            return cls(name=name, version=version, compared_numbers=version_text.count(".") + 1)
        return cls(name=name, version=version)

    def matches_provider(self, address: ProviderAddress) -> bool:
        return f"/{address}".endswith(f"/{self.name}")

    def matches(self, address: ProviderAddress, version: Version) -> bool:
        if not self.matches_provider(address):
            return False
        if self.version is None:
            return True
        return version.order_key[: self.compared_numbers] == self.version.order_key[: self.compared_numbers]


class Search(Struct, frozen=True, kw_only=True):
    """A row must match one of the patterns and one of the keys, where there are any."""

    patterns: tuple[ReleasePattern, ...] = ()
    keys: tuple[str, ...] = ()
    """Fingerprints or 16-digit key IDs."""
    outdated: bool = False

    @classmethod
    def parse(cls, providers: Iterable[str], keys: Iterable[str], *, outdated: bool) -> Self:
        """Raises InputError."""
        patterns = tuple(map(ReleasePattern.parse, split_lists(providers)))
        return cls(patterns=patterns, keys=tuple(map(_parse_key, split_lists(keys))), outdated=outdated)

    def selects_provider(self, address: ProviderAddress) -> bool:
        return not self.patterns or any(pattern.matches_provider(address) for pattern in self.patterns)

    def selects_release(self, address: ProviderAddress, version: Version) -> bool:
        """Apply the part of the search that needs no source."""
        return not self.patterns or any(pattern.matches(address, version) for pattern in self.patterns)

    def describe_unknown_names(self, locked: Collection[ProviderAddress]) -> Iterator[str]:
        """Point out the names that match no provider in any version, so that a typo does not look like good news."""
        names = sorted({f"{address.namespace}/{address.type}" for address in locked})
        for pattern in self.patterns:
            if names and not any(map(pattern.matches_provider, locked)):
                choices = summarize_names(names, _MAX_CHOICES)
                yield f"“{pattern.name}” is not a path or a locked provider. The locked providers are {choices}"

    def keeps(self, row: ListedRelease) -> bool:
        if self.outdated and not _may_be_outdated(row):
            return False
        return not self.keys or not row.is_signer_known or row.is_pinned_to_key or self._is_signed_by_key(row)

    def mark_pinned(self, row: ListedRelease, pins: Iterable[str]) -> ListedRelease:
        """After a leak, a publisher may sign its releases again. The pin still shows which key the root relied on."""
        searched = sorted(pin for pin in pins if pin.endswith(self.keys))
        if not searched or self._is_signed_by_key(row):
            return row
        message = f"the policy pins key {', '.join(searched)}, which may have signed the release when it was locked"
        note = ListingNote(column=Column.SIGNERS, message=message)
        return replace(row, is_pinned_to_key=True, notes=(*row.notes, note))

    def is_undecided(self, row: ListedRelease) -> bool:
        """Return whether a search by key keeps the row only because its signer is unknown."""
        return bool(self.keys) and not row.is_signer_known and not self._is_signed_by_key(row)

    def decide_exit_code(self, kept: Iterable[ListedRelease], *, has_unreadable_file: bool) -> ExitCode:
        codes = [select_exit_code(unusable=has_unreadable_file)]
        for row in kept:
            codes += (note.exit_code for note in row.notes)
            codes.append(select_exit_code(incomplete=self.is_undecided(row)))
        return combine_exit_codes(codes)

    def _is_signed_by_key(self, row: ListedRelease) -> bool:
        # A primary key includes its subkeys. A signature counts even if the key has since been revoked.
        fingerprints = {key for signer in row.signers for key in (signer.fingerprint, signer.signing_fingerprint)}
        return any(fingerprint.endswith(self.keys) for fingerprint in fingerprints)


def _parse_key(text: str) -> str:
    """Accept the key IDs that `init` and the table print. If two keys share one, a search only finds more."""
    if match := _KEY_ID.fullmatch(text.replace(" ", "").upper()):
        return match[1]
    return read_fingerprint(text)


def _may_be_outdated(row: ListedRelease) -> bool:
    has_no_origin_response = row.is_latest_from_mirror and any(note.cause for note in row.notes)
    if row.has_failed(Column.LATEST) or has_no_origin_response:
        return True
    return any(version is not None and version > row.version for version in (row.allowed, row.latest))
