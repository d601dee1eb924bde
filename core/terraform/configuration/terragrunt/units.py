"""Read a Terragrunt unit's module source and generated files without running Terragrunt."""

import os
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.terraform.configuration.evaluation.expressions import (
    Guess,
    LazyObject,
    get_attribute,
    list_outcomes,
    to_partial_string,
    to_rendered,
    to_string,
)
from lockwarden.core.terraform.configuration.inputs.input_paths import RecordedFiles
from lockwarden.core.terraform.configuration.inputs.unknown_paths import PathPattern, build_pattern, may_be_local
from lockwarden.core.terraform.configuration.parsing.lexer import ConfigScanner, ConfigTokenKind
from lockwarden.core.terraform.configuration.parsing.names import UNIT_FILE, is_configuration
from lockwarden.core.terraform.configuration.parsing.syntax import (
    Attribute,
    Block,
    Body,
    Table,
    Text,
    UnreadableProblem,
)
from lockwarden.core.terraform.configuration.terragrunt.arguments import (
    INIT_COMMAND_LIST,
    find_input,
    isolate_input,
    iter_argument_assignments,
    iter_upgrade_arguments,
    list_input_bodies,
    list_precedence_settings,
)
from lockwarden.core.terraform.configuration.terragrunt.scope import Evaluation, Scope
from lockwarden.core.terraform.configuration.terragrunt.settings import UnknownSetting, iter_unknown_settings
from lockwarden.core.terraform.configuration.terragrunt.stacks import Copy, place_unit
from lockwarden.core.terraform.configuration.terragrunt.templates import read_contents
from lockwarden.core.terraform.configuration.terragrunt_model.copy_rules import CopyExclusions, expand_alternatives
from lockwarden.core.terraform.configuration.terragrunt_model.placements import Placement
from lockwarden.core.terraform.configuration.terragrunt_model.unit import (
    GeneratedFile,
    TerragruntSource,
    TerragruntUnit,
)
from lockwarden.core.terraform.configuration.unknowns.unread_parts import (
    UnreadPart,
    add_parse_failure,
    describe_unread_path,
)

_AUTOINCLUDE_FILE: Final = "terragrunt.autoinclude.hcl"
_EXCLUDE: Final = "exclude_from_copy"
_IN_PLACE: Final = "no_dot_terragrunt_cache"
_REFERENCE: Final = re.compile(r"\b(?:local|include|values|feature|read_terragrunt_config)\b")
_EARLY_COMMANDS: Final = {
    # A variable could hold any command.
    "before_hook": re.compile(rf'"init"|"init-from-module"|{INIT_COMMAND_LIST.pattern}|\b(?:local|include|values)\.'),
    "after_hook": re.compile(r'"init-from-module"|read-config"'),
}
"""Match the `commands` of a hook that may run before `init` reads the configuration."""


class _Scopes(NamedTuple):
    """The files that make up a unit."""

    directory: Path
    """Where Terragrunt runs the unit."""
    unit: Scope
    merged: list[Scope]
    """Later ones win."""
    failed_includes: list[tuple[Block, UnreadableProblem]]
    unknown_settings: list[UnknownSetting]
    may_be_disabled: bool


class UnitReader:
    """Reads the `terragrunt.hcl` in a directory. Methods never raise."""

    def __init__(self, directory: Path, files: RecordedFiles, placement: Placement | None = None) -> None:
        self._directory = directory
        self._files = files
        self._placement = placement

    def read(self) -> TerragruntUnit:
        evaluation = Evaluation(files=self._files)
        try:
            scopes = self._load_scopes(evaluation)
        except UnreadableProblem as problem:
            reason = f"cannot read {UNIT_FILE}: {problem}"
            gap = describe_unread_path(self._directory / UNIT_FILE, reason, line=problem.line)
            gap = add_parse_failure(gap, problem)
            return TerragruntUnit(gaps=(gap,), is_certain=False, conflict_lines=evaluation.conflict_lines)

        binary, download_directory, backend_file = None, None, None
        generated: dict[str, GeneratedFile | None] = {}
        generate_gaps: list[UnreadPart] = []
        for scope in scopes.merged:
            binary = scope.evaluate_string(scope.body, "terraform_binary") or binary
            download_directory = scope.evaluate_string(scope.body, "download_dir") or download_directory
            backend_file = _read_backend_file(scope) or backend_file
            generated |= self._read_generated_files(scope, generate_gaps)
        source = _read_source(scopes, evaluation)
        if source is not None and (source.value is None or source.version is None):
            source = replace(source, definitions=self._trace(_read_source, source.path, source.line))
        disabling = [setting for setting in scopes.unknown_settings if setting.disables_unit]
        return TerragruntUnit(
            source=source,
            generated=tuple(filter(None, (*generated.values(), backend_file))),
            exclusions=self._read_exclusions(scopes),
            early_hooks=tuple(hook for scope in scopes.merged for hook in self._iter_early_hooks(scope)),
            unknown_settings=self._describe_unknown_settings(scopes),
            upgrade_arguments=tuple(iter_upgrade_arguments(scopes.merged, self._list_definitions)),
            binary=binary,
            download_directory=download_directory,
            conflict_lines=evaluation.conflict_lines,
            includes=tuple(included.path for included in scopes.unit.includes.values()),
            read_paths=frozenset(evaluation.read_paths),
            gaps=(*self._iter_include_gaps(scopes), *generate_gaps),
            # An include mostly configures the backend. If it is unknown, the pins that were read still count.
            is_certain=not generate_gaps and not disabling,
            # Terragrunt knows `enabled` only in a stack's blocks.
            is_disabled=any(setting.parent_type != "terraform" for setting in disabling),
            may_be_disabled=scopes.may_be_disabled,
        )

    def describe_input(self, name: str) -> str:
        """Return text that changes when the unit's assignment of a variable is edited. May contain secrets."""
        evaluation = Evaluation(files=self._files)
        texts: list[str] = []
        with suppress(UnreadableProblem):
            scopes = self._load_scopes(evaluation)
            for scope in scopes.merged:
                for body in list_input_bodies(scope):
                    texts += self._iter_input_texts(scope, body, name)
            texts += iter_argument_assignments(scopes.merged, name, scopes.directory, evaluation)
        return "\n".join(filter(None, texts))

    def _iter_input_texts(self, scope: Scope, body: Body, name: str) -> Iterator[str]:
        value = find_input(scope, body, name)
        if value == "":
            return
        traced = list_precedence_settings(body)
        if value is None:
            traced += (isolate_input(body, name),)
        else:
            yield value
        for attribute in traced:
            evaluate = partial(_evaluate_arguments, scope, Body((attribute,)))
            yield self._trace(evaluate, scope.path, attribute.line, is_for_inputs=True)

    def list_possible_sources(self, source: TerragruntSource) -> set[Path]:
        """Return the local directories that a conditional or partly known `source` may name.

        If the source is unknown, also record whatever it may name as an unknown input.
        """
        directories = list_outcomes(partial(self._guess_source, source))
        return set(filter(None, directories))

    def _guess_source(self, source: TerragruntSource, guess: Guess) -> Path | None:
        evaluation = Evaluation(files=self._files, guess=guess)
        try:
            scopes = self._load_scopes(evaluation)
        except UnreadableProblem:
            # Reading the files again has exceeded a limit.
            self._files.note_unknown(PathPattern(is_module=True), source.path, source.line)
            return None
        guessed = _read_source(scopes, evaluation) or source
        text = guessed.partial_value

        if source.value is None and may_be_local(text):
            # A relative source in a stack's unit can also start from the catalog. See `find_local_source`.
            for directory in {scopes.directory, evaluation.locate(scopes.directory)}:
                pattern = build_pattern(text, directory, source.definitions, is_module=True, locate=evaluation.locate)
                self._files.note_unknown(pattern, source.path, source.line)

        # `git::../..//modules/app?ref=v1` is another revision of a module in this repository.
        return evaluation.find_local_source(text.removeprefix("git::"), scopes.directory)

    def _load_scopes(self, evaluation: Evaluation) -> _Scopes:
        """Raises UnreadableProblem if the unit's own files cannot be read."""
        copy = self._place(evaluation)
        unit = copy.open_file(UNIT_FILE, evaluation)

        merged, failed_includes = [], []
        for block in unit.body.get_blocks("include"):
            try:
                included = unit.load_include(block)
            except UnreadableProblem as problem:
                failed_includes.append((block, problem))
                continue
            if unit.evaluate_string(block.body, "merge_strategy") != "no_merge":
                merged.append(included)
        merged += (unit, *copy.list_overrides(_AUTOINCLUDE_FILE, unit, evaluation))

        unknown_settings = list(copy.unknown_settings)
        for scope in merged:
            for block in scope.body.get_blocks("terraform"):
                unknown_settings += iter_unknown_settings(scope, block)
        return _Scopes(copy.directory, unit, merged, failed_includes, unknown_settings, copy.may_be_disabled)

    def _place(self, evaluation: Evaluation) -> Copy:
        """Return where the unit runs, and what its stack passes to it."""
        if self._placement is not None:
            with suppress(UnreadableProblem):
                copy = place_unit(self._placement, evaluation)
                if copy is not None and copy.source == self._directory:
                    return copy
            evaluation.copies.clear()  # In this revision, the stack does not have the unit.
        return Copy(self._directory, self._directory)

    def _trace(
        self, evaluate: Callable[[_Scopes, Evaluation], object], path: Path, line: int, *, is_for_inputs: bool = False
    ) -> str:
        """Return what the unknown value at `path` and `line` depends on, so that a change to it can still be noticed.

        The files whose paths are unknown too are recorded as unknown inputs.
        """
        evaluation = self._evaluate_with_trace(evaluate)
        definitions = "\n".join(evaluation.trace or ())
        for file in evaluation.unknown_files:
            pattern = build_pattern(file.text, file.directory, definitions, locate=evaluation.locate)
            self._files.note_unknown(pattern, path, line, is_for_inputs=is_for_inputs)
        return definitions

    def _evaluate_with_trace(self, evaluate: Callable[[_Scopes, Evaluation], object]) -> Evaluation:
        # Scopes evaluate each definition once, so only new ones show all that is needed.
        evaluation = Evaluation(files=self._files)
        with suppress(UnreadableProblem):
            scopes = self._load_scopes(evaluation)
            evaluation.trace = []
            evaluation.unknown_files.clear()
            evaluate(scopes, evaluation)
        return evaluation

    def _trace_arguments(self, owner: Scope, body: Body, line: int) -> str:
        return self._trace(partial(_evaluate_arguments, owner, body), owner.path, line)

    def _list_definitions(self, owner: Scope, attribute: Attribute) -> list[str]:
        """Return an attribute's expression, and the expressions that it refers to."""
        if not _REFERENCE.search(attribute.expression):
            return [attribute.expression]  # Saves reading the unit's files again.
        return self._evaluate_with_trace(partial(_evaluate_arguments, owner, Body((attribute,)))).trace or []

    def _describe_unknown_settings(self, scopes: _Scopes) -> tuple[UnreadPart, ...]:
        parts = []
        for index, setting in enumerate(scopes.unknown_settings):
            path = setting.scope.path
            definitions = self._trace(partial(_evaluate_unknown_setting, index), path, setting.line)
            origin = f"{setting.name}\n{definitions}"
            parts.append(UnreadPart(reason=setting.reason, path=str(path), line=setting.line, origin=origin))
        return tuple(parts)

    def _describe_unread(self, reason: str, scope: Scope, body: Body, line: int) -> UnreadPart:
        origin = self._trace_arguments(scope, body, line)
        return UnreadPart(reason=reason, path=str(scope.path), line=line, origin=origin)

    def _iter_include_gaps(self, scopes: _Scopes) -> Iterator[UnreadPart]:
        for block, problem in scopes.failed_includes:
            reason = f"cannot read the Terragrunt `include` at {UNIT_FILE}:{block.line}: {problem}"
            origin = self._trace(partial(_evaluate_include, block), scopes.unit.path, block.line)
            part = UnreadPart(reason=reason, path=str(scopes.unit.path), line=block.line, origin=origin)
            name = scopes.unit.evaluate_string(block.body, "path")
            if name is not None:
                part = replace(part, input_path=os.path.normpath(scopes.directory / name))
            yield add_parse_failure(part, problem)

    def _read_exclusions(self, scopes: _Scopes) -> CopyExclusions | None:
        blocks = [(scope, block) for scope in scopes.merged for block in scope.body.get_blocks("terraform")]
        settings = [(scope, item) for scope, block in blocks if (item := block.body.get_attribute(_EXCLUDE))]
        if not settings:
            return None
        # A unit that runs in its own directory is not copied, so nothing is left out.
        switches = [(scope, item) for scope, block in blocks if (item := block.body.get_attribute(_IN_PLACE))][-1:]
        runs_in_place = {scope.evaluate_string(Body((item,)), _IN_PLACE) for scope, item in switches}
        if "true" in runs_in_place:
            return None
        may_run_in_place = None in runs_in_place

        lists = [_read_strings(attribute.expression) for _, attribute in settings]
        patterns = None
        if None not in lists:
            patterns = expand_alternatives([pattern for strings in lists for pattern in strings or ()])
        reason = f"Lockwarden cannot tell which files `{_EXCLUDE}` leaves out"
        parts = [self._describe_unread(reason, scope, Body((item,)), item.line) for scope, item in switches + settings]
        # A shallow merge keeps only the setting of the first `terraform` block, and a deep merge keeps all.
        is_only_in_first = len(settings) == 1 and blocks[0][1].body.get_attribute(_EXCLUDE) is not None
        part = replace(parts[-1], origin="\n".join(part.origin for part in parts))
        return CopyExclusions(patterns=patterns, may_not_apply=may_run_in_place or not is_only_in_first, part=part)

    def _iter_early_hooks(self, scope: Scope) -> Iterator[UnreadPart]:
        for block in scope.body.get_blocks("terraform"):
            for hook in block.body.get_blocks(*_EARLY_COMMANDS):
                commands = hook.body.get_attribute("commands")
                if commands is not None and _EARLY_COMMANDS[hook.type].search(commands.expression):
                    reason = f"the Terragrunt hook “{''.join(hook.labels)}” runs before `init` and may change files"
                    yield self._describe_unread(reason, scope, hook.body, hook.line)

    def _read_generated_files(self, scope: Scope, gaps: list[UnreadPart]) -> dict[str, GeneratedFile | None]:
        """Read the `generate` blocks and the `generate` argument, by label. None marks a disabled one."""
        blocks = {"".join(block.labels): block for block in scope.body.get_blocks("generate")}
        generated = {}
        for label, block_settings in scope.read_generate_blocks().items():
            trace = partial(self._trace_arguments, scope, blocks[label].body, blocks[label].line)
            generated[label] = _build_generated_file(block_settings, scope.path, blocks[label].line, trace)

        attribute = scope.body.get_attribute("generate")
        if attribute is None:
            return generated
        argument = Body((attribute,))
        by_label = scope.evaluate(argument, "generate")
        is_complete = False
        if isinstance(by_label, LazyObject) and by_label.names is not None:
            is_complete = True
            for label in by_label.names:
                settings = get_attribute(by_label, label)
                if isinstance(settings, LazyObject) and settings.names is not None:
                    trace = partial(self._trace_arguments, scope, argument, attribute.line)
                    generated[label] = _build_generated_file(settings, scope.path, attribute.line, trace)
                else:
                    is_complete = False
        if not is_complete:
            reason = f"Lockwarden cannot evaluate the Terragrunt `generate` argument in {scope.path.name}"
            gaps.append(self._describe_unread(reason, scope, argument, attribute.line))
        return generated


def _evaluate_arguments(owner: Scope, body: Body, scopes: _Scopes, _: Evaluation) -> None:
    for scope in scopes.merged:
        if scope.path == owner.path:
            scope.evaluate_all(body)


def _evaluate_unknown_setting(index: int, scopes: _Scopes, _: Evaluation) -> None:
    # The setting is missing if its file could not be read a second time.
    for setting in scopes.unknown_settings[index : index + 1]:
        setting.scope.evaluate_all(setting.body)


def _evaluate_include(block: Block, scopes: _Scopes, _: Evaluation) -> None:
    for attribute in block.body.attributes:
        value = scopes.unit.evaluate(block.body, attribute.name)
        if attribute.name == "path":
            scopes.unit.note_if_unknown(value, is_relative_to_unit=True)


def _read_source(scopes: _Scopes, evaluation: Evaluation) -> TerragruntSource | None:
    """Terragrunt merges `source` and `version` separately."""
    source = None
    version: str | None = ""
    for scope in scopes.merged:
        for block in scope.body.get_blocks("terraform"):
            if attribute := block.body.get_attribute("source"):
                value = scope.evaluate(block.body, "source")
                source = TerragruntSource(
                    value=to_string(value), partial_value=to_partial_string(value), path=scope.path, line=attribute.line
                )
            if block.body.get_values("version"):
                version = scope.evaluate_string(block.body, "version")
    if source is None:
        return None
    return replace(
        source, version=version, local_directory=evaluation.find_local_source(source.value, scopes.directory)
    )


def _read_strings(expression: str) -> list[str] | None:
    """Return the elements of a list of constant strings, or None for any other expression."""
    scanner, strings = ConfigScanner(expression), []
    while (token := scanner.next()).kind is not ConfigTokenKind.END:
        if token.kind is ConfigTokenKind.TEXT:
            strings.append(token.value)
        elif token.kind is not ConfigTokenKind.NEWLINE and token.value not in {"[", "]", ","}:
            return None
    return strings


def _read_backend_file(scope: Scope) -> GeneratedFile | None:
    """Return the file that `remote_state` generates. It has no requirements, but can replace a file that has."""
    for block in scope.body.get_blocks("remote_state"):
        for table in block.body.get_values("generate"):
            entries = table.entries if isinstance(table, Table) else ()
            settings = {key: value.value for key, value in entries if isinstance(value, Text)}
            if "path" in settings and settings.get("if_exists") == "overwrite":
                return GeneratedFile(
                    name=settings["path"],
                    contents="",
                    overwrites=True,
                    is_backend=True,
                    path=scope.path,
                    line=block.line,
                )
    return None


def _build_generated_file(
    settings: LazyObject, path: Path, line: int, trace: Callable[[], str]
) -> GeneratedFile | None:
    disabled = to_string(get_attribute(settings, "disable")) if "disable" in (settings.names or ()) else "false"
    # Evaluate the contents even if they are not used, to learn which files are snippets.
    contents = to_rendered(get_attribute(settings, "contents"))
    name = to_string(get_attribute(settings, "path"))
    if_disabled: str | None = "skip"
    if "if_disabled" in (settings.names or ()):
        if_disabled = to_string(get_attribute(settings, "if_disabled"))
    if disabled == "true" and if_disabled == "skip":
        return None
    if disabled == "true" and if_disabled is not None:
        # A file without contents has the same requirements as a removed one.
        is_limited = if_disabled == "remove_terragrunt"
        return GeneratedFile(
            name=name, contents="", overwrites=True, only_if_generated=is_limited, path=path, line=line, trace=trace
        )
    if_exists = to_string(get_attribute(settings, "if_exists"))
    if disabled != "false" or if_exists is None:
        contents = None
    if contents is not None and contents.path is not None:
        path, line = contents.path, contents.line
    file = GeneratedFile(
        name=name,
        contents=None if contents is None else contents.text,
        overwrites=if_exists != "skip" or (disabled != "false" and if_disabled != "skip"),
        path=path,
        line=line,
        trace=trace,
    )
    if contents is None or name is None or not is_configuration(Path(name).name):
        return file
    text, source_lines = read_contents(contents, name)
    return replace(file, contents=text, source_lines=source_lines)
