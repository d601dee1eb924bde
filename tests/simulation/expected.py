"""The known failures, by promise and cause. Each value explains the fault. Remove an entry when you fix it."""

EXPECTED_FAILURES: dict[tuple[int, str], str] = {
    (1, "the lock file does not match a root with a remote module"): "the recommended CI job reads no remote module",
    (4, "no hint names an action"): "CI cannot tell whether a remote module still needs a removed provider",
}
