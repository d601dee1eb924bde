"""Look for a file in the directories that fit a stack's computed `path`.

With `no_dot_terragrunt_stack`, a path such as `"${each.key}/app"` puts each copy below a directory of the repository.
"""

import glob
from fnmatch import fnmatchcase
from pathlib import Path

from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT
from lockwarden.core.terraform.configuration.inputs.input_paths import RecordedFiles
from lockwarden.core.terraform.configuration.parsing.names import GENERATED_STACK_DIRECTORY


def has_fitting_file(path: Path, files: RecordedFiles) -> bool:
    """Each `UNKNOWN_TEXT` in `path` stands for any text without a slash. Raises UnreadableProblem."""
    # The result must not depend on whether the stack has been generated.
    if GENERATED_STACK_DIRECTORY in path.parts:
        return False

    candidates = [Path()]
    for name in path.parts:
        if UNKNOWN_TEXT in name:
            candidates = [child for parent in candidates for child in _list_fitting_directories(parent, name, files)]
        else:
            candidates = [parent / name for parent in candidates]
    return any(map(files.exists, candidates))


def _list_fitting_directories(parent: Path, name: str, files: RecordedFiles) -> list[Path]:
    listing = files.search_directory(parent)
    if listing is None:
        return []
    pattern = glob.escape(name).replace(UNKNOWN_TEXT, "*")
    fitting = [parent / entry for entry in sorted(listing.names) if fnmatchcase(entry, pattern)]
    return [path for path in fitting if files.search_directory(path) is not None]
