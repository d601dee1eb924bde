"""The known failures, by promise and cause. Each value explains the fault. Remove an entry when you fix it."""

_DEFAULT_BRANCH = "the hooks and the TUI skip what `origin`'s default branch has, and nothing else"
_REAL_INDEX = "the hook reads the real index, and not the one that Git is committing"
_PUSH_RANGE = "at a push, the hook applies the rules of the commit that was pushed last"

EXPECTED_FAILURES: dict[tuple[int, str], str] = {
    (1, "the lock file does not match a root with a remote module"): "the recommended CI job reads no remote module",
    (2, "CI did not warn about the signer of a new entry"): "a new entry is not compared with other roots",
    (2, "`fix` did not warn about the signer of a new entry"): "a new entry is not compared with other roots",
    (3, "a root without a backend escapes a ban"): "the directory is taken for a module",
    (4, "a hint asks for a command that changes nothing"): "`fix` is silent about a lock file that Git ignores",
    (4, "a hint asks for a pin that changes nothing"): "only `origin`'s default branch is searched for the pin",
    (4, "four hints were not enough"): "`fix` recommends itself for a finding that it has just left",
    (4, "no hint names an action"): "CI cannot tell whether a remote module still needs a removed provider",
    (5, "the hook blocks a merge of main that CI passes"): _DEFAULT_BRANCH,
    (5, "the hook passes a commit that CI fails"): _DEFAULT_BRANCH,
    (5, "the hook blocks `git commit PATH` that CI passes"): _REAL_INDEX,
    (5, "the hook passes `git commit PATH` that CI fails"): _REAL_INDEX,
    (5, "the hook blocks a push that CI passes"): _PUSH_RANGE,
    (5, "the hook passes a push that CI fails"): _PUSH_RANGE,
    (7, "a new root got a false alarm"): "one similar file makes a new root the successor of a deleted one",
}
