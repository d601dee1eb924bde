"""Problem descriptions for policies, approvals and lock file access."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

POLICY: Final[Mapping[ProblemCode, ProblemDescription]] = {
    # The policy
    ProblemCode.KEY_CHANGED: ProblemDescription(
        "signing key changed",
        "The release is signed by a key that the policy does not pin for this provider.",
        "Confirm the new key with the maintainers through a channel other than the registry, then pin it in the "
        "policy.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PINNED_KEY_MISSING: ProblemDescription(
        "pinned key missing",
        "The policy pins a key for this provider, but no signature by that key was found. If a registry "
        "drops its keys, `init` may skip signature verification.",
        "Ask the source's operator why the signature is missing.",
        severity=Severity.ERROR,
    ),
    ProblemCode.HASHES_WITHHELD: ProblemDescription(
        "hashes not added",
        "Lockwarden did not add a package's hashes to the lock file. Either they violate the policy, or an untrusted "
        "mirror may have replaced the package.",
        "Compare the package with the one at the origin registry. If you trust the package, add its hashes one by one "
        "in the TUI.",
    ),
    ProblemCode.PATTERN_MISSES_HOST: ProblemDescription(
        "rule does not apply",
        "A policy rule does not apply to this provider because its pattern has no host. Such patterns match only "
        "registry.opentofu.org.",
        "Write the host in the pattern, for example registry.terraform.io/acme/widget.",
    ),
    ProblemCode.NOT_SIGNED: ProblemDescription(
        "no signature",
        "The policy requires signatures, but some locked hashes have no accepted signature.",
        "Ask the maintainers to publish their signing key, or approve the hashes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SIGNATURE_REQUIRED: ProblemDescription(
        "required signature missing",
        "The policy requires a specific type of signature, such as cosign. Some locked hashes have no accepted "
        "signature of that type.",
        "Run `lockwarden keys` to list the signatures. Only keys and identities in the policy are accepted.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SCHEME_REQUIRED: ProblemDescription(
        "missing hash scheme",
        "The policy requires a hash scheme (`h1` or `zh`) that is missing from the provider's entry.",
        "Run `lockwarden lock` to add verified hashes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PLATFORM_REQUIRED: ProblemDescription(
        "missing platform",
        "A platform that the policy requires has no locked hash, or is not in the release.",
        "Add it with `lockwarden lock --platform OS_ARCH`, or choose a version that supports it.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PLATFORM_UNCHECKED: ProblemDescription(
        "platform not checked",
        "The policy requires a platform, and Lockwarden could not determine whether the lock file covers it.",
        "Include that platform in the check with `--platform`.",
    ),
    ProblemCode.HOST_NOT_ALLOWED: ProblemDescription(
        "host not allowed",
        "The policy does not allow providers from this registry.",
        "Use an allowed registry, or add this host to the policy.",
        severity=Severity.ERROR,
    ),
    ProblemCode.NAMESPACE_NOT_ALLOWED: ProblemDescription(
        "namespace not allowed",
        "The policy does not allow providers from this namespace.",
        "Use an allowed namespace, or add this one to the policy.",
        severity=Severity.ERROR,
    ),
    ProblemCode.POLICY_OF_ANOTHER_USER: ProblemDescription(
        "policy owned by another user",
        "A policy file in a parent directory was ignored because another user owns it.",
        "Change the file's owner, or pass it with `--policy`.",
    ),
    ProblemCode.BASE_STANDARDS_UNREADABLE: ProblemDescription(
        "unreadable base policy or approvals",
        "The policy or approvals at the base revision cannot be read, so the check is incomplete.",
        "Fix the file on the base branch in a separate change.",
    ),
    # Proposed changes
    ProblemCode.POLICY_PROPOSED: ProblemDescription(
        "policy proposed",
        "The change modifies the policy. This code replaces the former code `policy-changed`.",
        "Review the new policy. The base revision's policy applies until the change is merged.",
        severity=Severity.NOTE,
    ),
    ProblemCode.APPROVALS_PROPOSED: ProblemDescription(
        "approvals proposed",
        "The change modifies the approvals file.",
        "Review the new approvals. The base revision's approvals apply until the change is merged.",
        severity=Severity.NOTE,
    ),
    ProblemCode.PROPOSED_STANDARDS: ProblemDescription(
        "result with proposed policy",
        "The change edits the policy or approvals. This note previews the result of the check with those edits "
        "applied.",
        "No action is needed. The new policy and approvals apply once the change is merged.",
        severity=Severity.NOTE,
    ),
    ProblemCode.APPROVALS_CHANGED: ProblemDescription(
        "approvals changed",
        "The change edits both the lock file and the approvals. The base revision's policy lets the new approvals "
        "apply before they are merged.",
        "Review the author and reason of each new approval.",
    ),
    # Signatures over approvals
    ProblemCode.APPROVALS_SIGNED: ProblemDescription(
        "approvals signed",
        "The new approvals apply because they are signed by a key in the base policy.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.APPROVALS_SIGNATURE_BAD: ProblemDescription(
        "bad approvals signature",
        "The approvals file does not match its signature.",
        "Find out who changed the approvals file, then sign it again with `lockwarden approve-sign`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.APPROVALS_SIGNATURE_UNUSABLE: ProblemDescription(
        "invalid approvals signature",
        "The signature is malformed, or was made for another purpose such as a Git commit.",
        "Sign the approvals again with `lockwarden approve-sign`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.APPROVALS_SIGNATURE_UNSUPPORTED: ProblemDescription(
        "unsupported approvals signature",
        "Lockwarden cannot verify this type of signature, for example one made with an SSH certificate.",
        "Run `lockwarden approve-sign` with a supported key.",
    ),
    ProblemCode.APPROVALS_SIGNER_UNKNOWN: ProblemDescription(
        "unknown approvals signer",
        "The signature on the approvals was ignored because its key is not in the policy.",
        "If you trust the key, add it to the policy in a separate change.",
        severity=Severity.NOTE,
    ),
    ProblemCode.APPROVALS_SIGNER_NOT_VALID: ProblemDescription(
        "approvals signer not valid",
        "The approvals are signed by a key that is expired, revoked or not yet valid.",
        "Run `lockwarden approve-sign` with a current key.",
        severity=Severity.ERROR,
    ),
    ProblemCode.APPROVALS_REPLAYED: ProblemDescription(
        "outdated approvals",
        "The serial number of the signed approvals file is not higher than on the base branch. Someone may be reusing "
        "an old signed file.",
        "Merge the base branch, then run `lockwarden approve-sign`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.APPROVALS_AGE_UNKNOWN: ProblemDescription(
        "approvals of unknown age",
        "The signed approvals were ignored because the clone is shallow. Lockwarden needs the Git history to detect "
        "reuse of an old signed file.",
        "Run `git fetch --unshallow`.",
    ),
    ProblemCode.APPROVALS_NOT_SIGNED: ProblemDescription(
        "approvals not signed",
        "The policy requires signed approvals, so unsigned ones were ignored.",
        "Sign the approvals with `lockwarden approve-sign`.",
    ),
    ProblemCode.ALLOWED_SIGNERS_VOID: ProblemDescription(
        "invalid allowed signers line",
        "A line in the allowed signers file is invalid or unsupported and was ignored.",
        "Fix or remove the line.",
        severity=Severity.NOTE,
    ),
    # The lock file on disk
    ProblemCode.LOCK_FILE_NAME_ALIKE: ProblemDescription(
        "lock file name collision",
        "Filesystems on macOS or Windows may treat this file's name as `.terraform.lock.hcl`.",
        "Rename or remove the file.",
        severity=Severity.ERROR,
    ),
    ProblemCode.LOCK_FILE_UNREADABLE: ProblemDescription(
        "unreadable lock file",
        "The lock file could not be read, so it was not checked.",
        "Check that the directory exists and that you have read permission.",
        severity=Severity.ERROR,
    ),
    ProblemCode.FIX_REFUSED: ProblemDescription(
        "entry not fixed",
        "`lockwarden fix` left an entry unchanged. Possible causes are a replaced release, a new signing key, a "
        "policy violation, or version constraints that no release satisfies.",
        "Run `lockwarden` to review the entry in the TUI, or correct the cause given in the message.",
        severity=Severity.ERROR,
    ),
    ProblemCode.FIX_INCOMPLETE: ProblemDescription(
        "fix incomplete",
        "`lockwarden fix` left an entry unchanged because a source failed or part of the configuration could not be "
        "read.",
        "Install the missing modules or restore access to the source, then run the command again.",
        severity=Severity.WARNING,
    ),
    ProblemCode.NOT_WRITTEN: ProblemDescription(
        "lock file not written",
        "The lock file could not be saved. The existing file is unchanged.",
        "Fix the cause given in the message and run the command again.",
        severity=Severity.ERROR,
    ),
}
