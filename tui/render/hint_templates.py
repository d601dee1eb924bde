"""The TUI text of each hint action. `⟨name⟩` is replaced with a key and `{name}` with an argument of the hint."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from lockwarden.core.values import Action

TEMPLATES: Final[Mapping[Action, str]] = {
    Action.ACCEPT_MOVED_MODULE: (
        "find out why the source moved; press ⟨module diff⟩ to see the changes and ⟨accept module⟩ to accept them"
    ),
    Action.ADD_DIRECT_SOURCE: "press ⟨sources⟩ and add `direct` (the origin registry)",
    Action.ADD_MIRROR_SOURCE: "press ⟨sources⟩ and add {url}",
    Action.ADD_OCI_SOURCE: "press ⟨sources⟩ and add the repository as oci://REGISTRY/REPOSITORY",
    Action.ADD_ORIGIN: "press ⟨with origin⟩ to check the origin registry too",
    Action.ADD_SOURCE: "press ⟨sources⟩ and add a source to check against, such as `direct` (the origin registry)",
    Action.ALLOW_HTTP: (
        "use HTTPS, or restart with `--insecure-http`; by default plain HTTP is allowed only for loopback addresses"
    ),
    Action.ALLOW_REMOVAL: "restart with `--allow-removal {provider}`",
    Action.ALLOW_TOKEN_HOST: "to send the credentials to {host}, restart with `--token-host {host}`",
    Action.APPROVE_AND_SIGN: "approve the hashes, then sign the approvals with `lockwarden approve-sign`",
    Action.CHECK_OTHER_CLIENT: (
        "the client determines the signature rules and how registry.terraform.io/hashicorp addresses "
        "resolve. If you now use {client_name}, restart with `--client {client}` and review again"
    ),
    Action.CHECK_PLATFORM: "press ⟨sources⟩ to check {platform} too",
    Action.CREATE_LOCK_FILE: "quit, run `lockwarden fix` in the root module and commit the lock file. "
    "Git must not ignore it",
    Action.DIFF_MODULE: (
        "find out why the source moved and press ⟨module diff⟩ to see the changes. Accepting them requires "
        "a maintainer who can override this check"
    ),
    Action.FIX: "press ⟨fix⟩ to {purpose}",
    Action.FREE_CACHE_SPACE: ("free disk space for the cache (see XDG_CACHE_HOME), or restart with `--no-cache`"),
    Action.GO_ONLINE: "restart without `--offline`",
    Action.COMPARE_MIRROR: "press ⟨sources⟩, then ⟨compare mirror⟩ to compare and approve the mirror's packages",
    Action.REVIEW_MISMATCH: "press ⟨sources⟩, then ⟨compare mirror⟩ to see how the package differs",
    Action.INSPECT_MIRROR_PACKAGE: (
        "press ⟨sources⟩ to check the {platform} package, and ask the mirror's operator about the mismatch"
    ),
    Action.INSPECT_SIGNATURES: "press ⟨keys⟩ to see the signatures and why they were not accepted",
    Action.INSTALL_AND_LOCK_MODULE: "install the module, then press ⟨accept module⟩ to accept it",
    Action.LIST_MODULES: "press ⟨modules⟩ to list the module calls",
    Action.LOCK_HASHES: "press ⟨accept⟩ to accept the suggested hashes and ⟨write⟩ to write them",
    Action.LOCK_LOST_PLATFORM: (
        "{platform} no longer has an h1 hash; press ⟨sources⟩ to check {platform}, ⟨accept⟩ to accept its "
        "hashes and ⟨write⟩ to write them"
    ),
    Action.LOCK_MODULE: "review the module, then press ⟨accept module⟩ to lock it",
    Action.LOCK_MODULE_REVISION: "once the source is reachable, press ⟨accept module⟩ to record the module's revision",
    Action.LOCK_PLATFORM: "press ⟨sources⟩ to check {platform}, ⟨accept⟩ to accept its hashes and ⟨write⟩ to write",
    Action.LOCK_PLATFORMS: "press ⟨sources⟩ to choose platforms, ⟨accept⟩ to accept their hashes and ⟨write⟩ to write",
    Action.MOVE_CACHE: "set XDG_CACHE_HOME to a writable directory, or restart with `--no-cache`",
    Action.MOVE_FILE_OUTSIDE: "to compare with a base revision, use a path outside the working tree",
    Action.PIN_MANUALLY: "edit the Terragrunt `source` by hand and set it to {source}",
    Action.QUERY_MODULES: "the module's source has not been queried yet; press ⟨ask modules⟩ to query it",
    Action.QUERY_ONLINE: "restart without `--offline` to query the source",
    Action.RAISE_TIMEOUT: "press ⟨ask again⟩ to retry, or restart with a longer `--timeout`",
    Action.RAISE_TIMEOUT_OR_INVESTIGATE: (
        "the remaining hashes are unchecked; press ⟨ask again⟩ to retry, restart with a longer `--timeout`, "
        "or find out why the source is slow"
    ),
    Action.REDUCE_JOBS: ("the server is rate limiting requests; try again later, or restart with a lower `--jobs`"),
    Action.REINSTALL_MODULE: "reinstall the module, press ⟨accept module⟩ to accept it and review the diff",
    Action.RELOCK_MODULE: "press ⟨accept module⟩ to accept the module in its current state",
    Action.REPAIR_MODULE_LOCK: "remove the block, then press ⟨accept module⟩ to accept the module call",
    Action.REPLACE_HASHES: (
        "replace these hashes: press ⟨accept⟩ to accept the suggested ones and ⟨write⟩ to write them"
    ),
    Action.RESOLVE_CONFLICT: "press ⟨resolve⟩ to compare both sides and resolve the conflict",
    Action.RESTART_WRITABLE: "restart without `--read-only`, or restart `lockwarden serve` with `--write`",
    Action.REVIEW_AND_LOCK: (
        "review the package, then add {hashes}: press ⟨sources⟩ to check {platform}, ⟨accept⟩ to accept and "
        "⟨write⟩ to write"
    ),
    Action.REVIEW_ENTRY: "review the provider's hashes, and press ⟨keys⟩ to see its signing keys",
    Action.SEARCH_RECURSIVELY: ("found {path} in a subdirectory; restart with `--recursive`, or {alternative}"),
    Action.SELECT_POLICY: "take ownership of the file with `chown`, or restart with `--policy` to select it",
    Action.SHOW_FINGERPRINT: "use the full fingerprint; press ⟨keys⟩ to see it",
    Action.SIGN_APPROVALS: "`lockwarden approve-sign`",
    Action.TRACK_LOCK_FILE: "track a lock file with `git add --force`, or restart with its path and no `--recursive`",
    Action.TRUST_EVIDENCE_SIGNER: (
        "ask the bundle's author to sign it and restart with `--evidence-signers`, or pin the providers' "
        "keys in the policy"
    ),
    Action.UNSET_VARIABLE: "unset {name} for this command, or press ⟨base⟩ to choose another base revision",
}
