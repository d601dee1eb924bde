"""Find the version constraints that `--edit-constraints` may change, and prepare the edited files."""

import re
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.git.tracked_files import TrackedFiles
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.tfconfig.editing import VersionLiteral, find_version_spans
from lockwarden.core.tfconfig.files import ConfigurationLimits
from lockwarden.core.tfconfig.requirements import ProviderRequirement
from lockwarden.core.tfconfig.syntax import Span
from lockwarden.core.workspace.context_finder import ContextFinder

_MAX_FILE_BYTES: Final = ConfigurationLimits().file_bytes
_HEADER: Final = re.compile(rb'(?>\xef\xbb\xbf|\s++|(?:#|//|\{\s*+"//")[^\n]*+|/\*.*?\*/)*+', re.DOTALL)
"""The comments at the top of a file."""
_GENERATED_NOTICE: Final = re.compile(
    rb"(?:do not|don't) (?:manually )?(?:edit|modify)|@generated"
    rb"|(?:^[^\w\n]*+|(?:file|code) (?:is |was |has been )?)(?:auto-?|automatically )?generated\b",
    re.IGNORECASE | re.MULTILINE,
)
_GENERATED_NAME: Final = re.compile(r"(?:^|[._-])generated[._-]|\.gen\.|^cdk\.tf\.json$")


class ConstraintSite(NamedTuple):
    """One constraint in one file, however many roots read it."""

    path: Path
    """The real path, because roots often share a file through symlinks."""
    literal: VersionLiteral


class ConstraintFiles:
    """Reads each file once. Methods block, and raise GitError or ToolError."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._tree = finder.get_model().files
        self._indexes: dict[Path, TrackedFiles] = {}
        self._submodules: dict[Path, bool] = {}
        self._sites: dict[ProviderRequirement, ConstraintSite] = {}
        self._spans: dict[ConstraintSite, tuple[Span, ...]] = {}
        self.contents: dict[Path, bytes] = {}

    def locate(self, requirement: ProviderRequirement) -> ConstraintSite:
        if requirement not in self._sites:
            text = ", ".join(sorted(requirement.constraints or ()))
            literal = VersionLiteral(requirement.local_name, requirement.line, text)
            self._sites[requirement] = ConstraintSite(self._tree.resolve(Path(requirement.path)), literal)
        return self._sites[requirement]

    def find_obstacle(self, site: ConstraintSite, root: Path) -> str:
        """Return why a constraint that the root reads must not be edited, or an empty string."""
        # 1. The edit must show in this repository's diff, where it can be reviewed and undone.
        top = self._tree.find_repository(site.path.parent)
        if top is None:
            return "not in a Git repository"
        if top != self._tree.find_repository(root) or self._is_submodule(top):
            return "in a submodule"
        if not self._is_tracked(top, site.path):
            return "not tracked by Git"

        # 2. The generator would undo the edit, and the lock file would no longer match.
        data = self.read(site.path)
        if is_generated(site.path.name, data):
            return "in a generated file"

        # 3. Only a plain string can be replaced without touching anything else.
        self._spans[site] = find_version_spans(data, site.path.name, site.literal)
        if not self._spans[site]:
            return "not a plain string"
        return ""

    def apply(self, edits: Iterable[tuple[ConstraintSite, str]]) -> dict[Path, bytes]:
        """Return the new content of each file. The constraints must have no obstacle."""
        by_file: defaultdict[Path, dict[Span, str]] = defaultdict(dict)
        for site, text in edits:
            by_file[site.path] |= dict.fromkeys(self._spans[site], text)
        edited = {}
        for path, replacements in by_file.items():
            data = self.contents[path]
            for (start, end), text in sorted(replacements.items(), reverse=True):
                data = data[:start] + f'"{text}"'.encode() + data[end:]
            edited[path] = data
        return edited

    def read(self, path: Path) -> bytes:
        """A file that has just been removed has no constraint to edit."""
        if path not in self.contents:
            self.contents[path] = b""
            with suppress(OSError):
                self.contents[path] = read_regular_file(path, follow=False, max_bytes=_MAX_FILE_BYTES) or b""
        return self.contents[path]

    def is_tracked(self, path: Path) -> bool:
        top = self._tree.find_repository(path.parent)
        return top is not None and self._is_tracked(top, path)

    def _is_submodule(self, top: Path) -> bool:
        if top not in self._submodules:
            outer = self._tree.find_repository(top.parent)
            self._submodules[top] = outer is not None and self._is_tracked(outer, top)
        return self._submodules[top]

    def _is_tracked(self, top: Path, path: Path) -> bool:
        if top not in self._indexes:
            self._indexes[top] = TrackedFiles(self._finder.require_repository(top / LOCK_FILE_NAME))
        return self._indexes[top].has_entry(path)


def is_generated(name: str, data: bytes) -> bool:
    """Return whether the file's name or its first comments say that a tool writes it."""
    header = _HEADER.match(data)
    has_notice = header is not None and _GENERATED_NOTICE.search(header[0]) is not None
    return has_notice or _GENERATED_NAME.search(name) is not None
