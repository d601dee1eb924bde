"""Examples of the most common findings. `tests/end_to_end/project/test_problem_examples.py` runs each of them."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from lockwarden.core.values import ProblemCode

_REVIEW: Final = "check --base origin/main"


class ProblemExample(NamedTuple):
    situation: str
    command: str
    """The arguments that give the finding."""
    finding: str
    """Its first line. `…` stands for a key ID or a commit ID."""
    way_out: str
    way_out_command: str = ""
    """The arguments of the command that `way_out` introduces, if it has one."""


EXAMPLES: Final[Mapping[ProblemCode, ProblemExample]] = {
    ProblemCode.DISOWNED: ProblemExample(
        "Someone has added a `zh` hash to an entry, and the publisher did not sign it.",
        "check",
        "error[disowned]: acme/widget 1.0.0: 1 hash not in the signed checksums",
        "Find the commit that added the hash. Then remove the hash:",
        "fix",
    ),
    ProblemCode.UNEXPLAINED: ProblemExample(
        "An entry has an `h1` hash that none of the release's packages has.",
        "check",
        "error[unexplained]: acme/widget 1.0.0: 1 hash not confirmed by any trusted registry or mirror",
        "If the hash is not that of your own build, remove it:",
        "fix",
    ),
    ProblemCode.KEY_CHANGED: ProblemExample(
        "The policy pins the key that signed 1.0.0, and a branch locks 1.1.0, which has another signer.",
        _REVIEW,
        "error[key-changed]: acme/widget 1.1.0: the signing key changed: the release is signed by …, but the policy "
        "(.lockwarden.hcl line 1) pins … (registry.terraform.io)",
        "Confirm the new fingerprint with the publisher. Run `lockwarden pin`, merge the policy, and then rebase.",
    ),
    ProblemCode.FIX_REFUSED: ProblemExample(
        "Version 1.1.0 has another signer than the locked version, and no key is pinned.",
        "upgrade acme/widget",
        "error[fix-refused]: cannot fix registry.terraform.io/acme/widget: version 1.1.0 needs a manual review (the "
        "new version is signed by …, but 1.0.0 is signed by …)",
        "Confirm the new fingerprint with the publisher, and accept it with `lockwarden pin`. Then try again:",
        "upgrade acme/widget",
    ),
    ProblemCode.MIRROR_ONLY: ProblemExample(
        "The CLI configuration names only a mirror, which has no signatures.",
        "check",
        "warning[mirror-only]: acme/widget 1.0.0: the hashes were confirmed only against mirror.example.test. The "
        "origin registry and its signatures were not checked",
        "Query the origin registry too:",
        "check --with-origin",
    ),
    ProblemCode.VERSION_NOT_ALLOWED: ProblemExample(
        "Someone has raised a provider's `version`, and has not updated the lock file.",
        "check",
        "error[version-not-allowed]: registry.terraform.io/acme/widget is locked at 1.0.0, but the configuration "
        "requires `1.1.0`",
        "Lock a version that the configuration allows:",
        "fix",
    ),
    ProblemCode.PLATFORM_REQUIRED: ProblemExample(
        "The policy requires `windows_amd64`, and an entry has no hash for it.",
        "check",
        "error[platform-required]: acme/widget 1.0.0: the entry lacks hashes that the policy requires",
        "Add the hashes that the policy requires:",
        "fix",
    ),
    ProblemCode.SCHEME_REQUIRED: ProblemExample(
        "The policy requires `zh` hashes, and the entry was locked from a mirror, which has none.",
        "check",
        "error[scheme-required]: acme/widget 1.0.0: no zh hash of a package is locked for this provider (required by "
        ".lockwarden.hcl line 1)",
        "Add them from the origin registry:",
        "fix --with-origin",
    ),
    ProblemCode.CHANGE_PROTECTION_REMOVED: ProblemExample(
        "On a branch, `init -upgrade` has kept an `h1` only for the machine that it ran on.",
        _REVIEW,
        "warning[change-protection-removed]: acme/widget 1.1.0: the number of h1 hashes dropped from 2 to 1, so "
        "`init` may fail or modify the lock file on darwin_arm64",
        "Restore the platforms that the base has:",
        "fix --base origin/main",
    ),
    ProblemCode.LOCK_FILE_MISSING: ProblemExample(
        "A new root has a backend, but no lock file.",
        "check",
        "warning[lock-file-missing]: the lock file of this root module is missing, so `init` in a fresh checkout "
        "cannot check providers against locked hashes",
        "Create the lock file, and commit it:",
        "fix",
    ),
    ProblemCode.LOCK_FILE_NEW: ProblemExample(
        "A branch adds a root with its lock file.",
        f"{_REVIEW} -v",
        "note[lock-file-new]: the lock file does not exist in origin/main, so every provider is new",
        "Check that the root needs each of its providers. The note ends when the branch is merged.",
    ),
    ProblemCode.LOCK_FILE_RENAMED: ProblemExample(
        "A branch moves a root from `dev` to `staging`.",
        f"{_REVIEW} -v",
        "note[lock-file-renamed]: the lock file was moved from dev/.terraform.lock.hcl, its path in origin/main",
        "Check that the two paths are the same root. The note ends when the branch is merged.",
    ),
    ProblemCode.LOCK_FILE_GONE: ProblemExample(
        "A branch deletes a whole root.",
        f"{_REVIEW} -v",
        "note[lock-file-gone]: the lock file dev/.terraform.lock.hcl exists in origin/main but has been deleted",
        "Check that the root is no longer in use. The finding ends when the branch is merged.",
    ),
    ProblemCode.ENTRY_REMOVED: ProblemExample(
        "A branch deletes an entry, but the root still requires the provider.",
        _REVIEW,
        "error[entry-removed]: registry.terraform.io/acme/widget was removed from the lock file since origin/main. "
        "The configuration still requires it. With no locked hashes, `init` will accept any package",
        "Lock the provider again:",
        "fix --base origin/main",
    ),
    ProblemCode.MODULE_CHANGE_UNCHECKED: ProblemExample(
        "A bot has raised the version of a remote module, and the check did not download the module.",
        "check --no-modules",
        "warning[module-change-unchecked]: the call to modules.example.test/acme/net/cloud 2.0.0 is new or changed, "
        "and the module was not read. It may need provider versions that are not locked",
        "Read the module's provider requirements:",
        "check",
    ),
    ProblemCode.POLICY_PROPOSED: ProblemExample(
        "A branch adds a pin to the policy.",
        _REVIEW,
        "note[policy-proposed]: this change adds the policy .lockwarden.hcl",
        "Confirm each listed edit, and merge the branch. The new policy applies from then on.",
    ),
    ProblemCode.APPROVALS_PROPOSED: ProblemExample(
        "A branch approves the hash of a mirror's own build.",
        _REVIEW,
        "note[approvals-proposed]: this change adds the approvals file .lockwarden/approvals.hcl",
        "Confirm the approval with its author, and merge the branch. The approval applies from then on.",
    ),
    ProblemCode.PROPOSED_STANDARDS: ProblemExample(
        "A branch removes the `deny` block for the version that two roots lock.",
        _REVIEW,
        "note[proposed-standards]: once this is merged, 2 roots that fail today will pass: dev, prod/app",
        "Check that these roots are meant to pass, and merge the branch.",
    ),
    ProblemCode.ROOTS_WILL_FAIL: ProblemExample(
        "A branch denies the version that two roots lock.",
        _REVIEW,
        "warning[roots-will-fail]: once this is merged, 2 roots will fail",
        "Merge the `deny` block. Then move the roots to another version:",
        "fix",
    ),
    ProblemCode.NEW_RULES_UNCHECKED: ProblemExample(
        "A branch adds a mirror to the policy's `sources`. A pull request must not choose which servers CI contacts.",
        _REVIEW,
        "warning[new-rules-unchecked]: could not check 2 roots under the new rules",
        "If you trust that server, check the roots under the working tree's policy:",
        "check",
    ),
}
