"""The fuzz target for Go build information."""

from fuzzing.oracle import ensure
from lockwarden.core.authentication.archives.go_build_info import read_go_build
from lockwarden.core.authentication.archives.writable_data import HEADERS_SIZE, find_writable_data
from lockwarden.core.reports.build_summary import list_module_changes, summarize_builds
from lockwarden.core.review.contents.build_comparison import ModuleChanges, compare_builds
from lockwarden.core.values.go_builds import GoBuild

_EMPTY_BUILD = GoBuild(go_version="1.24.3")


def go_build_info(data: bytes) -> None:
    """Read an executable whole and in small chunks, and compare its build with others."""
    build = read_go_build([data])
    if find_writable_data(data) == 0:
        # The reader buffers the headers at once, so only bytes after them arrive in separate chunks.
        chunks = [bytes(HEADERS_SIZE), *(data[start : start + 37] for start in range(0, len(data), 37))]
        ensure(read_go_build(chunks) == build, "chunk boundaries do not affect the result")
    comparison = compare_builds(_EMPTY_BUILD, build)
    ensure(0 < len(list(summarize_builds(comparison))) < 10, "the summary is short")
    if not isinstance(build, GoBuild):
        return
    ensure(len(list(list_module_changes(comparison))) == len(build.modules), "no module hides another")
    unchanged = ModuleChanges(unchanged=len(build.modules))
    ensure(compare_builds(build, build).modules == unchanged, "a build does not differ from itself")
    for module in build.modules:
        is_escaped = "\\x" in module.path
        ensure(is_escaped or f"dep\t{module.path}\t".encode() in data, "every module is in the input")
