"""Decide whether to accept a SHA256SUMS file.

A file is accepted if it does not belong to another release and either has a valid signature or is exempt from signature
checks. Otherwise all its entries are rejected. Terraform differs in two ways: it stops at the first failing key, and it
never checks which release the file belongs to.

Package names identify the release. If a file lists packages of several releases, the publisher signed them all, but
only those of the requested release are accepted.
"""

from collections import defaultdict
from collections.abc import Mapping
from functools import cached_property

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.authentication.evidence.source_answers import DocumentSignature
from lockwarden.core.authentication.keys.signing_keys import (
    Conclusion,
    ConclusionKind,
    KeyEvaluation,
    SignatureReport,
    SignatureState,
    predict_client_result,
)
from lockwarden.core.sources.registry.package_names import FileKind, FileLabel, classify_listed_files
from lockwarden.core.sources.registry.sums import Sums, SumsLine
from lockwarden.core.values import ClientSettings, Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.text.amounts import summarize_names

_EXPIRED = frozenset({SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE})
_FAILURES = (
    (SignatureState.BAD, "the GPG signature is bad"),
    (SignatureState.REVOKED, "the signing key was revoked"),
    (SignatureState.EXPIRED_KEY, "the GPG signature's date is outside the signing key's validity period"),
    (
        SignatureState.EXPIRED_SIGNATURE,
        "the GPG signature is dated in the future or outside the signing key's validity period",
    ),
    (SignatureState.UNDECODABLE_SIGNATURE, "the GPG signature cannot be decoded"),
    (SignatureState.UNKNOWN_ISSUER, "the checksums are not signed by any of the registry's keys"),
    (SignatureState.UNDECODABLE_KEY, "the registry's signing key cannot be decoded"),
)
"""Reasons for signature failures, most informative first."""
_MAX_EXAMPLES = 3


class SignedSums(Struct, frozen=True, kw_only=True, dict=True):
    """A SHA256SUMS file and the result of verifying its signature."""

    address: ProviderAddress
    version: Version
    document: Document
    sums: Sums
    report: SignatureReport
    settings: ClientSettings
    unverified_files: tuple[bytes, bytes] | None = None
    """The file and its signature, if the registry serves no key. Any key in `report` is then from a policy."""

    @cached_property
    def conclusion(self) -> Conclusion:
        """How Terraform or OpenTofu would treat the signature."""
        # `init` sees only the registry's keys.
        report = self.report if self.unverified_files is None else replace(self.report, judgements=())
        return predict_client_result(report, host=self.address.hostname.ascii, settings=self.settings)

    @property
    def signature(self) -> DocumentSignature:
        return DocumentSignature(
            document=self.document,
            judgements=self.report.judgements,
            issuers=self.report.issuers,
            conclusion=self.conclusion,
        )

    @cached_property
    def signers(self) -> tuple[KeyEvaluation, ...]:
        """The key evaluations that authenticate the file under the current settings."""
        return tuple(
            evaluation for evaluation in self.report.accepted_evaluations if not self.get_expiry_rejection(evaluation)
        )

    def get_expiry_rejection(self, evaluation: KeyEvaluation) -> str:
        """Return why the settings reject an otherwise valid signature, or an empty string."""
        if self.settings.enforce_expiration and evaluation.state in _EXPIRED:
            return "the key or signature has expired, and `OPENTOFU_ENFORCE_GPG_EXPIRATION` is set"
        return ""

    @cached_property
    def signature_rejection(self) -> str:
        """Why the signature check rejects the file, or an empty string."""
        if self.signers or self.conclusion.kind is ConclusionKind.SKIPPED:
            return ""
        if not self.report.judgements:
            return "the registry has no signing key, but `init` requires one"
        states = {evaluation.state for evaluation in self.report.judgements}
        if self.report.accepted_evaluations:
            return "the signing key or signature has expired, and `OPENTOFU_ENFORCE_GPG_EXPIRATION` is set"
        return next(text for state, text in _FAILURES if state in states)

    @cached_property
    def release_mismatch(self) -> str:
        """Why the file belongs to another release, or an empty string.

        Only package names are considered, unless every name refers to another release.
        """
        kinds = {label.kind for label in self._labels.values()}
        if FileKind.PACKAGE in kinds:
            return ""
        if FileKind.FOREIGN_PACKAGE in kinds or kinds == {FileKind.FOREIGN}:
            return (
                f"the checksums file lists no packages for {self.release} and appears to belong to "
                f"{self.other_releases}"
            )
        return ""

    @property
    def release(self) -> str:
        return f"{self.address.type} {self.version}"

    @property
    def other_releases(self) -> str:
        """A display list of the other releases in the file names, packages first."""
        releases = {
            label.release[:80]: None
            for kind in (FileKind.FOREIGN_PACKAGE, FileKind.FOREIGN)
            for label in self._labels.values()
            if label.kind is kind
        }
        return summarize_names(releases, _MAX_EXAMPLES)

    @property
    def has_no_release_names(self) -> bool:
        """Whether no package name identifies a release, so that the signature could be for any."""
        return bool(self.sums.lines) and not any(
            label.kind in {FileKind.PACKAGE, FileKind.FOREIGN_PACKAGE} for label in self._labels.values()
        )

    def describe_foreign_line(self, line: SumsLine) -> str:
        """Return why a line belongs to another release, or an empty string."""
        label = self.get_label(line)
        if label.kind is not FileKind.FOREIGN_PACKAGE:
            return ""
        return f"SHA256SUMS lists this hash for a package of another release, {label.release[:80]}"

    @cached_property
    def hashes(self) -> frozenset[Hash]:
        """The file's hashes, excluding packages of other releases."""
        return frozenset(line.hash for line in self.sums.lines if not self.describe_foreign_line(line))

    @cached_property
    def names_by_platform(self) -> Mapping[Platform, tuple[str, ...]]:
        """Package file names, grouped by the platform in the name."""
        by_platform: defaultdict[Platform, set[str]] = defaultdict(set)
        for name, label in self._labels.items():
            if label.platform is not None:
                by_platform[label.platform].add(name)
        return {platform: tuple(sorted(names)) for platform, names in by_platform.items()}

    def may_be_edition(self, file_name: str, platform: Platform) -> bool:
        """Return whether a listed file may be an edition, such as `-fips`, of the platform's hyphenated package."""
        label = self._labels.get(file_name)
        if label is None or label.kind is not FileKind.OTHER:
            return False
        return all(self._labels[name].is_hyphenated for name in self.names_by_platform.get(platform, ()))

    @property
    def rejection(self) -> str:
        """Why the whole file is rejected, or an empty string."""
        return self.signature_rejection or self.release_mismatch

    @property
    def authenticated(self) -> bool:
        """Whether the file has an accepted signature."""
        return bool(self.signers)

    def get_label(self, line: SumsLine) -> FileLabel:
        return self._labels[line.file_name]

    @cached_property
    def _labels(self) -> Mapping[str, FileLabel]:
        names = dict.fromkeys(line.file_name for line in self.sums.lines)
        return classify_listed_files(names, type_name=self.address.type, version=self.version)

    @cached_property
    def platforms(self) -> frozenset[Platform]:
        """The platforms in the package file names."""
        return frozenset(self.names_by_platform)
