"""Problem descriptions for verdicts, changes since the base, and source comparisons."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

VERDICTS: Final[Mapping[ProblemCode, ProblemDescription]] = {
    # Verdicts
    ProblemCode.DISOWNED: ProblemDescription(
        "disowned hash",
        "The locked hash is not in the origin registry's complete, signed checksum list. Terraform and "
        "OpenTofu will accept a package that matches it.",
        "Remove the hash unless you know where it came from.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNEXPLAINED: ProblemDescription(
        "unexplained hash",
        "Every relevant source responded, but none confirmed the locked hash. Hashes that can never match a package, "
        "such as an upper-case zh hash, are also reported as unexplained.",
        "Remove the hash, or approve it once you know where it came from.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNCHECKED: ProblemDescription(
        "unchecked hash",
        "The locked hash was not verified because a source that could confirm it was skipped or did not respond.",
        "Run `lockwarden check --explain PROVIDER` to see which check is missing.",
    ),
    ProblemCode.INCOMPLETE: ProblemDescription(
        "incomplete check",
        "A source or package was skipped or unavailable, so verification is incomplete.",
        "Run the check again when the source or package is available.",
    ),
    ProblemCode.APPROVED: ProblemDescription(
        "approved hash",
        "The hash is accepted by a recorded approval until that approval expires.",
        "See the approvals file for the approver, date and reason.",
        severity=Severity.NOTE,
    ),
    ProblemCode.MORE_RESULTS: ProblemDescription(
        "results omitted",
        "Some results were omitted because the report reached its size limit.",
        "Use `--format json` to see all results.",
        severity=Severity.ERROR,
        severity_note="Takes the highest severity among the omitted results.",
    ),
    # Changes against the base
    ProblemCode.CHANGE_HASHES_SWAPPED: ProblemDescription(
        "hashes swapped",
        "The h1 or zh hashes were replaced without a version change. A published release should never change.",
        "Before merging, find out who changed the hashes and why.",
        severity=Severity.ERROR,
        severity_note="A warning if the base's history shows that all the new hashes "
        "were locked for this version before.",
    ),
    ProblemCode.CHANGE_PROTECTION_REMOVED: ProblemDescription(
        "protection removed",
        "The change weakens a provider's entry. It removes every usable hash, removes the last h1 or zh hash, leaves "
        "a platform without a hash, or selects an unsigned release.",
        "Restore the removed hashes or version unless the change is intended.",
        severity=Severity.ERROR,
        severity_note="A warning if only platforms are lost, or if a new version is locked with only one hash scheme.",
    ),
    ProblemCode.CHANGE_VERSION_DOWN: ProblemDescription(
        "downgrade",
        "The provider was downgraded, which may bring back fixed bugs or vulnerabilities.",
        "Confirm that the downgrade is intended.",
    ),
    ProblemCode.CHANGE_NEW_SIGNER: ProblemDescription(
        "new signer",
        "The new version is signed by a different key than the previous version.",
        "Compare the fingerprint with the one that the maintainers publish.",
        severity_note="A note if the policy pins keys for the provider.",
    ),
    ProblemCode.CHANGE_NEW_PROVIDER: ProblemDescription(
        "new provider",
        "The change adds a provider to the lock file.",
        "Check that the configuration needs it and that its address is correct.",
        severity=Severity.NOTE,
    ),
    ProblemCode.CHANGE_NEAR_NAME: ProblemDescription(
        "look-alike name",
        "A new provider's address closely resembles a known one, which may indicate typosquatting.",
        "Check the spelling of the host, namespace and type.",
    ),
    ProblemCode.CHANGE_REGISTRY_MOVED: ProblemDescription(
        "registry changed",
        "The provider moved between registry.terraform.io and registry.opentofu.org.",
        "Review it as a new provider. The old hashes do not confirm the new ones.",
        severity=Severity.NOTE,
    ),
    ProblemCode.CHANGE_VERSION_UP: ProblemDescription(
        "upgrade", "The provider was upgraded.", "Read the provider's changelog before merging.", severity=Severity.NOTE
    ),
    ProblemCode.CHANGE_PLATFORMS_ADDED: ProblemDescription(
        "platforms added",
        "Confirmed hashes were added for more platforms.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.CHANGE_HASHES_ADDED: ProblemDescription(
        "hashes added",
        "Hashes were added without a version change.",
        "Check the verdict of each new hash.",
        severity=Severity.NOTE,
    ),
    ProblemCode.CHANGE_HASHES_REMOVED: ProblemDescription(
        "hashes removed",
        "Hashes were removed without a version change.",
        "Check that the platforms you use are still covered.",
        severity=Severity.NOTE,
    ),
    ProblemCode.CHANGE_CONSTRAINTS_CHANGED: ProblemDescription(
        "constraints changed",
        "The provider's version constraints changed.",
        "Confirm that the change to `required_providers` is intended.",
        severity=Severity.NOTE,
    ),
    # Removed entries and lock files
    ProblemCode.PROVIDER_REMOVED: ProblemDescription(
        "provider removed",
        "The change removes a provider from the lock file.",
        "Check that the configuration no longer needs it.",
        severity=Severity.NOTE,
    ),
    ProblemCode.ENTRY_REMOVED: ProblemDescription(
        "required provider unlocked",
        "A lock file or entry was removed, but the configuration still requires the provider. `init` will "
        "lock any package it downloads.",
        "Restore the entry, or remove the provider from the configuration too.",
        severity=Severity.ERROR,
    ),
    ProblemCode.REQUIREMENT_OPEN: ProblemDescription(
        "provider may still be required",
        "An entry or lock file was removed, and Lockwarden could not determine whether its providers are "
        "still required.",
        "Run `terraform providers` or `tofu providers` to list the requirements. If the provider is not listed, run "
        "the check again with `--allow-removal`.",
    ),
    ProblemCode.LOCK_FILE_NEW: ProblemDescription(
        "new lock file",
        "The lock file does not exist at the base revision.",
        "Review the whole file.",
        severity=Severity.NOTE,
    ),
    ProblemCode.LOCK_FILE_RENAMED: ProblemDescription(
        "renamed lock file",
        "The lock file has a different path at the base revision.",
        "Confirm that the move is intended.",
        severity=Severity.NOTE,
    ),
    ProblemCode.LOCK_FILE_CLIENT_CHANGED: ProblemDescription(
        "lock file header changed",
        "The header comment switched between Terraform and OpenTofu. Lockwarden still applies the rules of the tool "
        "named in the base revision, unless you pass `--client`.",
        "If you are migrating, also run the check with `--client` set to the new tool.",
    ),
    ProblemCode.LOCK_FILE_DISPLACED: ProblemDescription(
        "lock file hidden",
        "A symlink or submodule replaces a lock file from the base revision. `init` would read a file "
        "outside this repository, which was not checked.",
        "Check out the submodule, or replace the symlink with regular files.",
        severity=Severity.ERROR,
    ),
    ProblemCode.LOCK_FILE_GONE: ProblemDescription(
        "lock file removed",
        "A lock file from the base revision is no longer tracked by Git.",
        "Check whether a configuration still requires its providers.",
        severity=Severity.NOTE,
    ),
    ProblemCode.LOCK_FILE_NOT_LOOKED_AT: ProblemDescription(
        "lock file not checked",
        "A changed lock file could not be compared. It is not on disk (for example, in a sparse checkout), "
        "or was inside a submodule at the base revision.",
        "Check out the file and run the check again. Compare submodules manually.",
    ),
    ProblemCode.BASE_UNREADABLE: ProblemDescription(
        "unreadable base lock file",
        "The lock file cannot be read at the base revision, so no comparison was made.",
        "Review the whole file, or choose a `--base` where it is valid.",
        severity_note="An error if the file is missing from both Git and the working tree.",
    ),
    ProblemCode.HASHES_OF_ANOTHER_VERSION: ProblemDescription(
        "hashes from another version",
        "The locked hashes do not belong to the locked version.",
        "Run `lockwarden fix`, or revert `version`.",
        severity=Severity.ERROR,
    ),
    # Source comparisons
    ProblemCode.OTHER_BYTES: ProblemDescription(
        "package mismatch",
        "A mirror serves a different package than the origin registry for the same version and platform.",
        "Ask the mirror operator why the package differs before approving its hash.",
        severity=Severity.ERROR,
        severity_note="A warning if the policy trusts the mirror or an approval names this exact package.",
    ),
    ProblemCode.REGISTRY_H1_DIFFERS: ProblemDescription(
        "registry h1 mismatch",
        "The registry reports an h1 hash that does not match its own package.",
        "Do not lock this hash. Report it to the registry operator.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MIRROR_LISTS_OTHER: ProblemDescription(
        "trusted mirror lists different hashes",
        "A trusted mirror lists hashes that the origin registry does not have.",
        "Check that platform's package with `--platform`, and ask the mirror operator why the package differs.",
    ),
    ProblemCode.NOT_AT_ORIGIN: ProblemDescription(
        "release not at the origin",
        "The origin registry does not have this release.",
        "Check the address and version. If they are correct, find out who published the release.",
    ),
    ProblemCode.PLATFORM_MISSING: ProblemDescription(
        "platform not in the release",
        "The origin registry has no package for a platform. Either you requested the platform, or the registry lists "
        "it for this release.",
        "Omit the platform, or choose a version that supports it.",
    ),
    ProblemCode.INTERNATIONAL_HOST: ProblemDescription(
        "non-ASCII hostname",
        "The registry hostname contains non-ASCII characters, which can imitate familiar letters.",
        "Check that this is the host you intended.",
        severity=Severity.NOTE,
    ),
    ProblemCode.INTERNATIONAL_NAME: ProblemDescription(
        "non-ASCII provider name",
        "The provider's namespace or type contains non-ASCII characters, which can imitate familiar letters.",
        "Check that this is the provider you intended.",
        severity=Severity.NOTE,
    ),
    ProblemCode.H1_MISSING: ProblemDescription(
        "missing h1 hash",
        "The package matches a locked zh hash, but its h1 hash is not locked. With `-lockfile=readonly`, `init` "
        "cannot add the h1 hash, so later commands fail. JSON reports show this under `coverage`.",
        "Run `lockwarden lock` with `--platform` for each platform that you use.",
        severity=Severity.WARNING,
    ),
    ProblemCode.INSTALL_FAILS: ProblemDescription(
        "provider unusable on a platform",
        "With this lock file and source, `init` or the commands after it would fail on a requested platform. JSON"
        " reports show this under `coverage`.",
        "Check that the source serves the expected package, then add any missing hashes with `lockwarden lock`.",
        severity=Severity.WARNING,
        severity_note="An error on a platform that you requested or that the policy requires.",
    ),
    ProblemCode.ACCEPTS_ANY_PACKAGE: ProblemDescription(
        "no protection",
        "The entry has no h1 or zh hash, so Terraform and OpenTofu accept any package.",
        "Run `lockwarden lock` to add hashes, or remove the entry if the provider is unused.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ENTRY_READ_AS_OPENTOFUS: ProblemDescription(
        "entry migrated by OpenTofu",
        "A `hashicorp` provider is locked only under registry.terraform.io. OpenTofu copies the entry to "
        "registry.opentofu.org without its hashes, so `tofu init` will accept any package for that version.",
        "Run `lockwarden lock` to add the hashes. Then run `tofu init` to remove the unused entry.",
        severity=Severity.ERROR,
        severity_note="A warning on the existing entry, because `init "
        "-lockfile=readonly` fails when the set of providers "
        "changes.",
    ),
    ProblemCode.REFUSES_EVERY_ARCHIVE: ProblemDescription(
        "no package can match",
        "None of the locked hashes can match a package, so `init` always fails.",
        "Remove the invalid hashes and run `lockwarden lock`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.AUDIT_OUT_OF_TIME: ProblemDescription(
        "audit timed out",
        "The audit of this release reached its time limit before all checks finished.",
        "Increase `--timeout`, or find out why the source is slow.",
    ),
    ProblemCode.EVIDENCE_UNSIGNED: ProblemDescription(
        "untrusted evidence bundle",
        "The bundle is not signed by an allowed signer. Lockwarden therefore trusts only the checksums in it that are "
        "signed by a key pinned in the policy.",
        "Have the bundle signed and pass `--evidence-signers`, or pin the providers' keys in the policy.",
    ),
    ProblemCode.NOT_IN_EVIDENCE: ProblemDescription(
        "not in the evidence bundle",
        "The check needs a server response that is not in the bundle. The response was never recorded, or was omitted "
        "because it contained sensitive data.",
        "Run `lockwarden bundle` again with the same options as the check.",
    ),
    ProblemCode.NO_SOURCE: ProblemDescription(
        "no source",
        "No installation method in the CLI configuration matches the provider, so it was not checked.",
        "Run `lockwarden config ADDRESS` to see the methods, or pass `--source direct`.",
    ),
    ProblemCode.DEV_OVERRIDE: ProblemDescription(
        "development override",
        "`dev_overrides` replaces the provider with a local build, which is not checked against the lock file. The "
        "override affects only this machine.",
        "If you are not developing this provider, remove it from `dev_overrides` in your CLI configuration.",
        severity=Severity.NOTE,
    ),
}
