"""The known failures, by promise and cause. Each value explains the fault. Remove an entry when you fix it."""

EXPECTED_FAILURES: dict[tuple[int, str], str] = {}
