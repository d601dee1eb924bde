"""Move the process into a private repository, while the user's paths keep their meaning.

The paths under review, a committed mirror and a policy in the repository mean the private repository's. The check reads
such a policy from the base. Every other path stays the user's own file, so that the branch cannot supply it.
"""

import os
from collections.abc import Iterator, Mapping
from contextlib import chdir, contextmanager
from pathlib import Path
from typing import Any, Final

from msgspec.structs import replace

from lockwarden.core.audit.settings.change_plan import BasePlan, CheckScope
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.branch_review.checkout import BranchCheckout
from lockwarden.core.system.environment import get_environ, replace_environ
from lockwarden.core.system.on_demand import supply_on_demand
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.urls.mirror_locations import map_source_directory
from lockwarden.core.workspace.files.policy_files import POLICY_VARIABLE
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

_OWN_FILE_OPTIONS: Final = ("evidence", "evidence_signers")
_OWN_FILE_LISTS: Final = ("attestations", "journals")
_PATH_VARIABLE_SUFFIXES: Final = ("_FILE", "_DIR", "_HOME", "_CONFIG", "_SIGNERS", "_CERT", "_KEY", "INFO", "PATH")
_SBOM_FORMAT: Final = "cyclonedx"


def _names_roots(options: Mapping[str, Any]) -> bool:
    return bool(options.get("paths") or options.get("recursive"))


class Relocation:
    def __init__(self, checkout: BranchCheckout, origin: Path, *, starts_at_top: bool = False) -> None:
        """`origin` is the directory in which the user ran the command."""
        self._checkout = checkout
        self._origin = origin
        self._starts_at_top = starts_at_top
        self._directory = checkout.own_top if starts_at_top else self._origin
        self._own = UntrustedPaths((checkout.own_top,))

    def move_options(self, options: Mapping[str, Any]) -> dict[str, Any]:
        """Return the command's parameters for a run in the private repository. Raises InputError."""
        # With `base`, no later step chooses another one.
        moved = {**options, "base": self._checkout.base.name, "automatic_base": self._checkout.guessed_target}
        moved["affected_only"] = self._is_limited_to_change(options)
        if "paths" in options:
            moved["paths"] = self._move_reviewed_paths(options)
        moved["source"] = tuple(map_source_directory(source, self._move_mirror) for source in options["source"])
        if options["policy"]:
            moved["policy"] = self._move(options["policy"])
        moved |= {name: self._keep(options[name]) for name in _OWN_FILE_OPTIONS if options[name]}
        moved |= {name: tuple(map(self._keep, options[name])) for name in _OWN_FILE_LISTS if name in options}
        if "reports" in options:
            moved["reports"] = tuple(map(self._keep_report, options["reports"]))
        return moved

    def compare_with_target(self, options: AuditOptions) -> AuditOptions:
        """Give the branch's base and default scope to options that have no paths, such as the demo's."""
        target = self._checkout.guessed_target
        comparison = BasePlan.from_name(self._checkout.base.name) if target is None else BasePlan.from_choice(target)
        scope = CheckScope.AFFECTED_ROOTS if self._is_limited_to_change({}) else CheckScope.EVERYTHING
        return replace(options, comparison=comparison, scope=scope)

    def _is_limited_to_change(self, options: Mapping[str, Any]) -> bool:
        """Return whether to check only what the merge affects, as a pull request's job does."""
        # 1. A planted hash may already have been pushed to `staging`, and would then count as unchanged.
        is_default = not self._checkout.has_unreviewed_target
        if self._starts_at_top:  # The options are those of the session's first review.
            return is_default

        # 2. The user has chosen the scope.
        if options.get("affected_only"):
            return True
        if _names_roots(options) or options.get("changed_only"):
            return False

        # 3. An SBOM and an explanation are also about the providers that the branch leaves alone.
        formats = {options.get("output_format"), *(report.partition(":")[0] for report in options.get("reports", ()))}
        return is_default and _SBOM_FORMAT not in formats and options.get("explain") is None

    def _move_reviewed_paths(self, options: Mapping[str, Any]) -> tuple[str, ...]:
        """A branch is merged as a whole, so by default the current directory does not limit its review."""
        top = self._checkout.own_top
        if _names_roots(options) or self._directory == top:
            return tuple(map(self._move_reviewed_path, options["paths"]))
        return (os.path.relpath(top, self._directory),)

    @contextmanager
    def enter(self) -> Iterator[None]:
        """Raises InputError if the branch has replaced the current directory with something else."""
        tree, directory = self._checkout.tree, self._checkout.to_private(self._directory)
        tree.supply(str(directory))
        if os.path.realpath(directory) != str(directory) or any(map(Path.is_file, (directory, *directory.parents))):
            raise InputError(
                f"{self._directory} is not a directory in {escape_controls(self._checkout.branch.name)}",
                hint=f"run the command in {self._checkout.own_top}",
            )
        directory.mkdir(parents=True, exist_ok=True)  # The branch may have deleted it.
        with replace_environ(self._move_variables()), chdir(directory), supply_on_demand(tree):
            yield

    def _move_variables(self) -> dict[str, str]:
        variables = dict(get_environ())
        for name, value in variables.items():
            if name == POLICY_VARIABLE and value.strip():
                variables[name] = self._move(value)
            elif self._is_path_variable(name, value):
                variables[name] = self._keep(value)
        return variables

    def _is_path_variable(self, name: str, value: str) -> bool:
        is_relative_to_roots = name == "TF_DATA_DIR"
        return (
            name.endswith(_PATH_VARIABLE_SUFFIXES) and not is_relative_to_roots and os.path.lexists(self._keep(value))
        )

    def _keep(self, path: str) -> str:
        return path and os.path.join(self._origin, path)  # noqa: PTH118 - preserve dot components

    def _move_mirror(self, path: str) -> str:
        """The check refuses any other directory in the user's working tree."""
        kept = self._keep(path)
        return self._checkout.tree.find_mirror(os.path.normpath(kept)) or kept

    def _keep_report(self, report: str) -> str:
        output_format, colon, path = report.partition(":")
        return output_format + colon + self._keep(path)

    def _move(self, path: str) -> str:
        """A path that enters the user's working tree continues in the private one."""
        # The user's working tree may have symlinks that the branch lacks, so a relative path is not resolved there.
        lexical = Path(os.path.normpath(self._origin / path))
        if self._directory == self._origin and not Path(path).is_absolute() and self._is_inside(lexical):
            return path
        location = self._own.locate(lexical, self._origin)
        if location is None:
            return self._keep(path)
        return os.path.relpath(location.root / location.relative_path, self._directory)

    def _is_inside(self, path: Path) -> bool:
        return path.is_relative_to(self._checkout.own_top)

    def _move_reviewed_path(self, path: str) -> str:
        moved = self._move(path)
        if Path(moved).is_absolute():
            raise InputError(
                f"{escape_controls(path)} is outside the repository {self._checkout.own_top}",
                hint="with `--branch`, name only paths in the repository that has the branch",
            )
        self._checkout.tree.supply(str(self._checkout.to_private(self._directory) / moved))
        return moved
