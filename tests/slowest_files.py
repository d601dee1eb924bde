"""A pytest plugin that lists the test files that took longest. `--durations` lists only single tests."""

from collections import Counter

_seconds = Counter()
_cases = Counter()


def pytest_addoption(parser):
    parser.addoption("--slowest-files", type=int, default=0, metavar="N", help="list the N slowest test files")


def pytest_runtest_logreport(report):
    file = report.nodeid.partition("::")[0]
    _seconds[file] += report.duration
    _cases[file] += report.when == "setup"


def pytest_terminal_summary(terminalreporter, config):
    if count := config.getoption("--slowest-files"):
        terminalreporter.section(f"slowest files, of {_seconds.total():.0f} s in all workers")
        for file, seconds in _seconds.most_common(count):
            terminalreporter.line(f"{seconds:7.1f} s {_cases[file]:5} cases  {file}")
