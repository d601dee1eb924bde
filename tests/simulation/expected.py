"""The known failures, by promise and cause. Each value explains the fault. Remove an entry when you fix it."""

EXPECTED_FAILURES: dict[tuple[int, str], str] = {
    (1, "the lock file does not match a root with a remote module"): "the recommended CI job reads no remote module",
    (4, "a hint asks for a command that changes nothing"): "`fix` is silent about a lock file that Git ignores",
    (4, "four hints were not enough"): "`fix` recommends itself for a finding that it has just left",
    (4, "no hint names an action"): "CI cannot tell whether a remote module still needs a removed provider",
}
