"""Show the diffs of the lock files that a command changed. Files with the same change share one diff."""

from collections import defaultdict
from collections.abc import Iterable, Iterator

from lockwarden.core.reports.model.diffs import Sign, compute_diff
from lockwarden.core.reports.model.edits import FileEdit


def format_diffs(files: Iterable[FileEdit]) -> Iterator[str]:
    """The lines contain untrusted text, which callers must escape."""
    groups: defaultdict[tuple[tuple[Sign, str], ...], list[FileEdit]] = defaultdict(list)
    for file in files:
        changed = (line for line in compute_diff(file.before, file.after) if line.sign in {Sign.ADDED, Sign.REMOVED})
        groups[tuple((line.sign, line.text) for line in changed)].append(file)
    for group in groups.values():
        for file in group:
            if file.before:
                yield file.path
            else:
                yield f"{file.path} (new file)"
        for line in compute_diff(group[0].before, group[0].after):
            if line.sign is Sign.HUNK:
                yield line.text
            else:
                yield f"{line.sign}{line.text}"
        yield ""
