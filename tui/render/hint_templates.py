"""The TUI text of each hint action. `⟨name⟩` is replaced with a key and `{name}` with an argument of the hint.

A text names at most one key, as "press ⟨name⟩ to …".
"""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.values import Action

NO_BRANCH_LIST: Final = "the list of branches needs a terminal; restart with `--branch` to review one"
FIXED_BRANCH_BASE: Final = "to compare this branch with another revision, restart with `--branch` and `--base`"

TEMPLATES: Final[Mapping[Action, str]] = {
    Action.ACCEPT_REPLACEMENT: "ask the publisher before you drop or add a hash by hand",
    Action.ACCEPT_MOVED_MODULE: (
        "find out why the module changed upstream before you lock it; press ⟨module diff⟩ to see the changes"
    ),
    Action.ADD_DIRECT_SOURCE: "press ⟨with origin⟩ to add the origin registry to the sources",
    Action.ADD_MIRROR_SOURCE: "press ⟨sources⟩ to add {url} as a source",
    Action.ADD_OCI_SOURCE: "press ⟨sources⟩ to add the provider's OCI repository as oci://REGISTRY/REPOSITORY",
    Action.ADD_IN_HOUSE_MIRROR: "press ⟨sources⟩ to add this provider's mirror",
    Action.ADD_ORIGIN: "press ⟨with origin⟩ to check the origin registry too",
    Action.ADD_OTHER_MIRROR: "press ⟨sources⟩ to add it",
    Action.ADD_OWN_MIRROR: "press ⟨sources⟩ to add the mirror that has your build of version {version}, and try again",
    Action.ADD_SOURCE: "press ⟨sources⟩ to add a source to check against, such as `direct` (the origin registry)",
    Action.ADD_TO_MIRROR: "add the package to the mirror",
    Action.ALLOW_HTTP: (
        "use HTTPS, or restart with `--insecure-http`; by default plain HTTP is allowed only for loopback addresses"
    ),
    Action.ALLOW_REMOVAL: "restart with `--allow-removal {provider}`",
    Action.ALLOW_TOKEN_HOST: "to send the credentials to {host}, restart with `--token-host {host}`",
    Action.APPROVE_AND_SIGN: "approve the hashes, then sign the approvals with `lockwarden approve-sign`",
    Action.APPROVE_VERSION: "press ⟨approve package⟩ to review and approve the mirror's packages of version {version}",
    Action.CHECK_OTHER_CLIENT: (
        "if you now use {client_name}, restart with `--client {client}` and review again. Terraform and "
        "OpenTofu differ in how they check signatures and resolve hashicorp/* providers"
    ),
    Action.CHECK_PLATFORM: "press ⟨sources⟩ to add {platform} to the check",
    Action.DENY_VERSION: "press ⟨deny version⟩ to deny {version} first, so that no upgrade returns to it",
    Action.DIFF_MODULE: (
        "press ⟨module diff⟩ to review the module's changes. If they are expected, a maintainer must merge "
        "despite the failing CI check"
    ),
    Action.CHOOSE_PLATFORMS: "press ⟨sources⟩ to choose each platform that you need",
    Action.DROP_PLATFORM: "quit and run `lockwarden fix {options}` if you no longer need it",
    Action.FETCH_MODULES: "press ⟨fetch modules⟩ to download remote modules and read their requirements",
    Action.FILL_MIRROR: "run `lockwarden fill-mirror {options}` in a shell",
    Action.FIX: "press ⟨fix⟩ to {purpose}",
    Action.FOLLOW_CONSTRAINTS: "press ⟨fix⟩ to follow the constraints",
    Action.FREE_CACHE_SPACE: "free disk space for the cache (see XDG_CACHE_HOME), or restart with `--no-cache`",
    Action.FREE_TEMPORARY_SPACE: "free disk space in the temporary directory (see TMPDIR), or restart with `--jobs 1`",
    Action.GO_ONLINE: "restart without `--offline`",
    Action.COMPARE_LARGE_MODULE: "press ⟨query modules⟩ to compare the files with upstream",
    Action.COMPARE_MIRROR: "press ⟨approve package⟩ to review and approve the mirror's package",
    Action.COMPARE_REGISTRIES: "quit and run `lockwarden compare-registries` to see how the packages differ",
    Action.REVIEW_MISMATCH: "press ⟨approve package⟩ to see how the package differs",
    Action.INSPECT_MIRROR_PACKAGE: (
        "press ⟨sources⟩ to add {platform} to the check. Ask the mirror's administrator about the mismatch"
    ),
    Action.INSPECT_RELEASE: "ask the publisher about the key of {release}",
    Action.INSPECT_SIGNATURES: "press ⟨key tab⟩ to see the signatures and why they were not accepted",
    Action.INSTALL_AND_LOCK_MODULE: "run `init` to install the module, then press ⟨accept module⟩ to lock it",
    Action.LIST_MODULES: "choose a module call from the list",
    Action.LOCK_HASHES: "press ⟨fix⟩ to add the missing hashes",
    Action.LOCK_LOST_PLATFORM: "{platform} no longer has an h1 hash; after the merge, press ⟨fix⟩ to add it",
    Action.LOCK_MODULE: "review the module, then press ⟨accept module⟩ to lock it",
    Action.LOCK_MODULE_REVISION: (
        "press ⟨query modules⟩ to verify the entry. If it has no revision, lock the module again"
    ),
    Action.LOCK_PLATFORM: "press ⟨fix⟩ to add the hashes for {platform}",
    Action.LOCK_PLATFORMS: "press ⟨fix⟩ to add the missing hashes",
    Action.MOVE_CACHE: "set XDG_CACHE_HOME to a writable directory, or restart with `--no-cache`",
    Action.MOVE_FILE_OUTSIDE: "move the CLI configuration outside the working tree to use it with a base revision",
    Action.OPEN_MODULES: "press ⟨modules⟩ to review the module and lock it",
    Action.PIN_IN_KEY_TAB: "press ⟨key tab⟩ to inspect and pin it",
    Action.PIN_KEY: "press ⟨pin⟩ to pin {fingerprint} for {address}",
    Action.PIN_MANUALLY: "edit the Terragrunt `source` by hand and set it to {source}",
    Action.PRUNE: "quit, and run `lockwarden fix --prune` to remove its entry",
    Action.QUERY_MODULES: "the module's source has not been queried yet; press ⟨query modules⟩ to query it",
    Action.QUERY_ONLINE: "restart without `--offline` to query the source",
    Action.RUN_AGAIN: "press ⟨rerun⟩ to run the audit again",
    Action.RAISE_TIMEOUT: "press ⟨rerun⟩ to retry, or restart with `--timeout SECONDS`",
    Action.RAISE_TIMEOUT_OR_INVESTIGATE: (
        "the remaining hashes are unchecked; press ⟨rerun⟩ to retry, restart with `--timeout SECONDS`, "
        "or find out why the source is slow"
    ),
    Action.REDUCE_JOBS: "the server is rate limiting requests; try again later, or restart with a lower `--jobs`",
    Action.REINSTALL_MODULE: (
        "reinstall the module and press ⟨accept module⟩ to lock it again, then review the diff of "
        ".lockwarden/modules.hcl"
    ),
    Action.RELOCK_MODULE: "press ⟨accept module⟩ to lock the module in its current state",
    Action.RENEW_HASH: "select the approved hash in the Hashes tab, and press ⟨record⟩ to renew its approval",
    Action.RENEW_PACKAGE: "press ⟨approve package⟩ to renew the approval",
    Action.REPAIR_MODULE_LOCK: (
        "remove this `module` block from the module lock file, then press ⟨accept module⟩ to lock the module again"
    ),
    Action.REPLACE_HASHES: "press ⟨fix⟩ to replace the invalid hashes",
    Action.RESOLVE_CONFLICT: "press ⟨resolve⟩ to compare both sides and resolve the conflict",
    Action.RESTART_WRITABLE: "restart without `--read-only`, or restart `lockwarden serve` with `--write`",
    Action.RESTORE_PLATFORMS: "unless this is intended, press ⟨fix⟩ to lock the same platforms as before",
    Action.RETRY_AFTER_PIN: "merge the pin before the change that needs it",
    Action.REVIEW_AND_LOCK: "press ⟨sources⟩ to add {platform} to the check, so that {hashes} can be locked",
    Action.REVIEW_ENTRY: "press ⟨key tab⟩ to check the provider's signing keys. Check its hashes too",
    Action.SEARCH_RECURSIVELY: "found {path} in a subdirectory; restart with `--recursive`, or {alternative}",
    Action.SELECT_POLICY: (
        "if you trust the policy, take ownership of it with `chown`, or restart with `--policy` and its path"
    ),
    Action.SHOW_FINGERPRINT: "use the signing key's full fingerprint, which the Key tab shows",
    Action.SIGN_APPROVALS: "`lockwarden approve-sign`",
    Action.TRACK_LOCK_FILE: (
        "add an ignored lock file to Git with `git add --force`, or restart with its path instead of `--recursive`"
    ),
    Action.TRUST_EVIDENCE_SIGNER: (
        "ask the evidence bundle's author to sign it, then restart with `--evidence-signers`. "
        "Alternatively, pin the providers' keys in the policy"
    ),
    Action.UNSET_VARIABLE: "restart with {name} unset, or press ⟨base⟩ to choose another base revision",
    Action.TAKE_SIDE: "press ⟨switch version⟩ to choose a side's version",
    Action.TAKE_VERSION: "press ⟨switch version⟩ to switch sides until you have selected {version}",
    Action.UPGRADE: "press ⟨versions⟩ to lock {version}",
    Action.USE_NEW_RULES: "to review the roots under the new rules, press ⟨base⟩ to choose “no base”",
}
