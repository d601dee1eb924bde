"""The TUI text of each hint action. `⟨name⟩` is replaced with a key and `{name}` with an argument of the hint."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from lockwarden.core.values.hints import Action

TEMPLATES: Final[Mapping[Action, str]] = {
    Action.ACCEPT_MOVED_MODULE: (
        "find out who moved it and why; ⟨module diff⟩ shows what is new, ⟨accept module⟩ accepts it as it is today"
    ),
    Action.ADD_OCI_SOURCE: "name the repository yourself with ⟨sources⟩: oci://REGISTRY/REPOSITORY",
    Action.ADD_SOURCE: "⟨sources⟩ shows the sources; add one there, such as direct, to check it",
    Action.ALLOW_HTTP: (
        "only https is used; plain http needs a loopback address, or a host that the review was allowed it for when"
        " it began"
    ),
    Action.ALLOW_TOKEN_HOST: "if {host} is to see them, let the review begin with {host} as a token host",
    Action.APPROVE_AND_SIGN: "record approvals of the hashes, and have them signed: the command approve-sign",
    Action.CHECK_OTHER_CLIENT: (
        "it says whose rules judge signatures and what entries of registry.terraform.io/hashicorp stand for; where "
        "{client_name} installs from now on, review it as {client} does as well: begin the review anew with that "
        "client"
    ),
    Action.CHECK_PLATFORM: "⟨sources⟩ looks at {platform}, too",
    Action.CHECK_REQUIRED_PLATFORM: "look at that platform, too: add {platform} with ⟨sources⟩",
    Action.DIFF_MODULE: (
        "find out who moved it and why, and read what is new with ⟨module diff⟩; whoever may merge it past the "
        "check accepts it"
    ),
    Action.FREE_CACHE_SPACE: (
        "make room on its disk (XDG_CACHE_HOME names the folder), or let the review begin without it"
    ),
    Action.GO_ONLINE: "begin the review anew with the network",
    Action.INSPECT_MIRROR_PACKAGE: (
        "look at the package of {platform} with ⟨sources⟩, and ask who runs the mirror why it differs"
    ),
    Action.INSPECT_SIGNATURES: "see which signatures were found and why they do not count: ⟨keys⟩",
    Action.INSTALL_AND_LOCK_MODULE: "install the module, and accept it with ⟨accept module⟩",
    Action.LIST_MODULES: "⟨modules⟩ lists them with their names",
    Action.LOCK_HASHES: "⟨accept⟩ accepts what the sources can vouch for, ⟨write⟩ writes it",
    Action.LOCK_LOST_PLATFORM: (
        "no h1 of {platform} is locked any more; ⟨sources⟩ looks at {platform}, ⟨accept⟩ accepts what is suggested,"
        " ⟨write⟩ writes it"
    ),
    Action.LOCK_MODULE: "when you have looked at it, ⟨accept module⟩ adds one",
    Action.LOCK_MODULE_REVISION: "lock it where its source answers: ⟨accept module⟩ writes down what it means",
    Action.LOCK_MOVED_PROVIDER: "add its hashes: ⟨accept⟩ accepts what is suggested, ⟨write⟩ writes it",
    Action.LOCK_PLATFORM: "⟨sources⟩ looks at {platform}, ⟨accept⟩ accepts what is suggested, ⟨write⟩ writes it",
    Action.LOCK_PLATFORMS: "⟨sources⟩ names platforms, ⟨accept⟩ accepts what is suggested, ⟨write⟩ writes it",
    Action.LOCK_REMOVED_PLATFORMS: (
        "if those platforms are still in use, add them: ⟨sources⟩ names them, ⟨accept⟩ accepts what is suggested, "
        "⟨write⟩ writes it"
    ),
    Action.LOCK_SWAPPED_PLATFORMS: (
        "a lock file that is made on another platform swaps them; where both platforms are in use, add them: "
        "⟨sources⟩ names them, ⟨accept⟩ accepts what is suggested, ⟨write⟩ writes it"
    ),
    Action.MOVE_CACHE: "set XDG_CACHE_HOME to a folder that you may write to, or let the review begin without it",
    Action.MOVE_CONFIG_OUTSIDE: "with a base, keep what configures the check outside of the working tree",
    Action.MOVE_FILE_OUTSIDE: "with a base, keep it outside of the working tree",
    Action.QUERY_MODULES: "nobody asked what its source means today; ⟨ask modules⟩ asks",
    Action.QUERY_MODULE_ONLINE: "begin the review anew with the network to have its source asked",
    Action.QUERY_ONLINE: "begin the review anew with the network to have it asked",
    Action.RAISE_TIMEOUT: "give it more time where the review begins, or ask again with ⟨ask again⟩",
    Action.RAISE_TIMEOUT_OR_INVESTIGATE: (
        "what is missing stays unchecked; give it more time where the review begins, or ask again with ⟨ask again⟩,"
        " or look why a source is slow"
    ),
    Action.REDUCE_JOBS: (
        "the server limits how often it is asked: try again after a while, or let the review begin with fewer "
        "packages at the same time"
    ),
    Action.REGENERATE_HASHES: (
        "drop those hashes one by one with ⟨decide⟩; ⟨accept⟩ accepts what is suggested, ⟨write⟩ writes it"
    ),
    Action.REINSTALL_MODULE: "install the module anew, accept it with ⟨accept module⟩, and look at what differs",
    Action.RELOCK_MODULE: "⟨accept module⟩ accepts it as it is today",
    Action.REPAIR_MODULE_LOCK: "remove the block, and accept the call with ⟨accept module⟩",
    Action.REPLACE_HASHES: (
        "put the right hashes in their place: ⟨accept⟩ accepts what the sources can vouch for, ⟨write⟩ writes it"
    ),
    Action.RESOLVE_CONFLICT: "⟨resolve⟩ shows what each side locks, and writes what is confirmed of it",
    Action.RESTART_WRITABLE: "begin the review anew as one that may write",
    Action.REVIEW_AND_LOCK: (
        "review the package and add {hashes}: ⟨sources⟩ looks at {platform}, ⟨accept⟩ accepts what is suggested, "
        "⟨write⟩ writes it"
    ),
    Action.SEARCH_RECURSIVELY: (
        "there is one below, {path}: begin the review anew with all folders below, or {alternative}"
    ),
    Action.SELECT_POLICY: "take it over with chown, or let the review begin with that policy",
    Action.SHOW_FINGERPRINT: "write the full fingerprint; ⟨keys⟩ shows it",
    Action.SIGN_APPROVALS: "the command approve-sign",
    Action.TRUST_EVIDENCE_SIGNER: (
        "have its maker sign it, and begin the review anew with their key as one of evidence; or pin the providers'"
        " keys in the policy"
    ),
    Action.UNSET_VARIABLE: "unset {name} for this command, or choose another base with ⟨base⟩",
}
