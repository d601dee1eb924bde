"""Evaluate the expressions of one Terragrunt file.

Only functions that compute paths or read the repository are supported. `get_env` and `run_cmd` are not, because a pull
request could use them to run commands, or to send a secret to a host as part of a module source.
"""

import copy
import hashlib
import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.terraform.configuration.evaluation.data_files import decode_json, decode_yaml
from lockwarden.core.terraform.configuration.evaluation.expressions import (
    CONDITION,
    UNKNOWN_TEXT,
    Evaluated,
    Guess,
    LazyObject,
    Rendered,
    convert_to_set,
    evaluate_expression,
    get_attribute,
    list_term_values,
    make_no_guess,
    memoize,
    merge_objects,
    render_template,
    to_partial_string,
    to_rendered,
    to_string,
)
from lockwarden.core.terraform.configuration.inputs.input_paths import RecordedFiles
from lockwarden.core.terraform.configuration.inputs.unknown_paths import FILE_FUNCTIONS
from lockwarden.core.terraform.configuration.parsing.conflict_markers import MergeConflictProblem
from lockwarden.core.terraform.configuration.parsing.names import UNIT_FILE
from lockwarden.core.terraform.configuration.parsing.syntax import Block, Body, UnreadableProblem
from lockwarden.core.terraform.configuration.terragrunt.declared_values import (
    NO_VALUES,
    list_declarations,
    resolve_value,
)
from lockwarden.core.terraform.configuration.terragrunt.fitting_files import has_fitting_file

type ValuesLoader = Callable[[], Evaluated]
"""Returns `values` on first use, so that a trace includes them only if they are needed."""

_VALUES_FILE: Final = "terragrunt.values.hcl"
_MAX_READ_DEPTH: Final = 4
_MAX_PATH_LENGTH: Final = 1024
_BLOCK_TYPES: Final = "terraform|required_providers|provider|module|variable|locals|output|resource|data|moved|import"
_CONFIGURATION: Final = re.compile(
    rf'^[ \t]*+(?:{_BLOCK_TYPES})(?:[ \t][^=\n{{]*+)?\{{|\A\s*+\{{\s*+"(?:{_BLOCK_TYPES})"\s*+:', re.MULTILINE
)
_VERSION: Final = re.compile(r"(?:[\s,<>=!~]*+v?\d{1,4}(?:\.\d{1,4}){1,2}(?:-[a-z]{1,8}\.?\d{0,3})?){1,4}\s*")
_COPY_NAME_FUNCTIONS: Final = frozenset(
    {"get_terragrunt_dir", "get_original_terragrunt_dir", "get_path_from_repo_root", "path_relative_to_include"}
)
"""The functions whose result has the name of the directory in which a unit runs."""
_NOT_FOUND: Final = Rendered(f"{UNKNOWN_TEXT}_not_found", is_complete=False)
"""The result of a search that found nothing. Unlike other unknown values, it cannot name a file that exists."""


class PartialPath(NamedTuple):
    """A path with `UNKNOWN_TEXT` in place of each unknown part."""

    text: str
    directory: Path
    """The start of a relative path."""


@dataclass(kw_only=True)
class Evaluation:
    """The settings and records that all scopes of one unit share."""

    files: RecordedFiles
    guess: Guess = make_no_guess
    trace: list[str] | None = None
    """If set, receives every definition and file that was needed."""
    traced_strings: list[str] = field(default_factory=list)
    """The known strings in the traced definitions, including those in lists, which are not evaluated."""
    read_paths: set[Path] = field(default_factory=set)
    """The files that functions have read."""
    unknown_files: set[PartialPath] = field(default_factory=set)
    """The files that functions would read, if we knew their paths."""
    copies: list[tuple[Path, Path]] = field(default_factory=list)
    """The directories that a stack generates, each with the one that it copies. Outermost first."""
    copy_paths: list[ValuesLoader] = field(default_factory=list)
    """Each evaluates the `path` of one of the `copies` again, for a trace."""
    is_expanded: bool = False
    """Whether any of the `copies` comes from an `expansion`."""
    features: list[tuple[Scope, Block]] = field(default_factory=list)
    """The `feature` blocks of all files that were opened. One file can use a flag that another declares."""
    syntax_errors: dict[Path, UnreadableProblem] = field(default_factory=dict)
    conflict_lines: dict[Path, int] = field(default_factory=dict)
    """The first marker in each file that has a merge conflict."""

    def parse_file(self, path: Path) -> Body | None:
        """Raises UnreadableProblem."""
        try:
            body = self.files.parse_file(path)
        except UnreadableProblem as problem:
            if problem.line:
                self.syntax_errors[path] = problem
            if isinstance(problem, MergeConflictProblem):
                self.conflict_lines[path] = problem.line
            raise
        if body is not None and body.conflict_line:
            self.conflict_lines[path] = body.conflict_line
        return body

    def memoize(self, look_up: Callable[[str], Evaluated], names: tuple[str, ...] | None = None) -> LazyObject:
        """Evaluate each definition once, and once more for a trace, which would otherwise lack it."""
        plain, traced = memoize(look_up), memoize(look_up)

        def get(name: str) -> Evaluated:
            if self.trace is None:
                return plain.get(name)
            return traced.get(name)

        return LazyObject(get, names)

    def cache_values(self, load: ValuesLoader) -> ValuesLoader:
        return partial(self.memoize(lambda _: load()).get, "values")

    def locate(self, path: Path) -> Path:
        """Return the path in the repository that `path` is a copy of, or else the normalised path itself."""
        path = Path(os.path.normpath(path))
        for directory, source in reversed(self.copies):
            if path.is_relative_to(directory):
                return source / path.relative_to(directory)
        return path

    def has_file(self, path: Path) -> bool:
        """Return whether a path exists once the stacks are generated. Raises UnreadableProblem."""
        return self.files.exists(self.locate(path))

    def may_have_file(self, path: Path) -> bool:
        """Return whether a stack's copy may find a file where `has_file` finds none. Raises UnreadableProblem."""
        if not self.copies:
            return False
        # A nested stack brings its own files, and is copied over those that are already in its directory.
        patterns = dict.fromkeys((self.locate(path), Path(os.path.normpath(path))))
        return any(has_fitting_file(pattern, self.files) for pattern in patterns)

    def find_local_source(self, source: str | None, directory: Path) -> Path | None:
        """Return the directory that a `source` in `directory` names, or None if it is remote or unknown."""
        if source is None or not source.startswith((".", "/")):
            return None
        path = source.partition("?")[0]
        located = self.locate(directory / path)
        in_catalog = self.locate(self.locate(directory) / path)
        # Terragrunt can also rewrite a relative source while it copies a unit, so that it keeps its meaning.
        with suppress(UnreadableProblem):
            if located != in_catalog and not self.files.exists(located):
                return in_catalog
        return located


class Scope:
    """One Terragrunt file, evaluated on behalf of a unit."""

    def __init__(
        self,
        path: Path,
        unit: Path,
        evaluation: Evaluation,
        readers: tuple[Path, ...] = (),
        load_values: ValuesLoader = lambda: None,
    ) -> None:
        """`readers` are the directories whose `read_terragrunt_config` calls led here. Raises UnreadableProblem."""
        self.path = evaluation.locate(path)
        if path.suffix == ".json" or (body := evaluation.parse_file(self.path)) is None:
            raise UnreadableProblem("not an HCL file")
        self.body = body
        self.includes: dict[str, Scope] = {}
        self._directory = path.parent
        self._file = path
        """Where Terragrunt finds the file that has `body`. Unlike `path`, this may be in a stack's copy."""
        self._unit = unit
        self._readers = readers
        self._evaluation = evaluation
        self._load_values = self._apply_declarations(load_values)
        self._files = evaluation.files
        local_body = Body(tuple(local for block in body.get_blocks("locals") for local in block.body.attributes))
        local_names = tuple(local.name for local in local_body.attributes)
        self._locals = evaluation.memoize(partial(self.evaluate, local_body), local_names)
        self.exports = evaluation.memoize(self._export)
        """The file as `read_terragrunt_config` and an exposed `include` present it."""
        self._features = evaluation.memoize(self._trace_feature)
        self._trace_elements: Callable[[], object] = lambda: None
        self._element: Mapping[str, Evaluated] = {}
        evaluation.features += ((self, block) for block in body.get_blocks("feature"))

    def _apply_declarations(self, load_supplied: ValuesLoader) -> ValuesLoader:
        declarations = list_declarations(self.body)
        if not declarations:
            return load_supplied

        def look_up(name: str) -> Evaluated:
            return resolve_value(name, declarations.get(name, Body()), load_supplied(), self.evaluate)

        values = self._evaluation.memoize(look_up, tuple(declarations))
        return lambda: values

    def open_beside(self, name: str) -> Scope:
        """Open another file of the same unit or stack, which has the same `values`. Raises UnreadableProblem."""
        return Scope(self._directory / name, self._unit, self._evaluation, load_values=self._load_values)

    def with_included_body(self, included: Scope) -> Scope:
        """Return a scope for the blocks that an included file adds to a stack."""
        scope = self.with_body(included.body, included.path)
        scope._file = included._file
        return scope

    def with_body(self, body: Body, path: Path) -> Scope:
        """Return a scope for a body in the file at `path`, whose expressions see this file's locals and directory."""
        scope = copy.copy(self)
        scope.body, scope.path = body, path
        self._evaluation.features += ((scope, block) for block in body.get_blocks("feature"))
        return scope

    def with_expansion(self, expansion: Block, element: Mapping[str, Evaluated]) -> Scope:
        """Return a scope for one element, which has the value of `each` or `count` if that is known.

        A trace of either name includes all elements.
        """
        scope = copy.copy(self)
        scope._element = element
        scope._trace_elements = partial(self.evaluate_all, expansion.body)
        return scope

    def load_include(self, block: Block) -> Scope:
        """Open an included file, and expose it as `include.LABEL`. Raises UnreadableProblem."""
        scope = self.includes["".join(block.labels)] = self.open_include(block)
        return scope

    def open_include(self, block: Block) -> Scope:
        """Raises UnreadableProblem."""
        name = self.evaluate_string(block.body, "path")
        if name is None:
            raise UnreadableProblem("Lockwarden cannot evaluate the `path` of the included file")
        path = Path(os.path.normpath(self._unit / name))
        self._reject_ignored(path)
        return Scope(path, self._unit, self._evaluation, load_values=self._load_values)

    def note_if_unknown(self, path: Evaluated, *, is_relative_to_unit: bool) -> None:
        """Record a file that is needed, if its path is not fully known."""
        text = to_partial_string(path)
        if UNKNOWN_TEXT not in text or _NOT_FOUND.text in text:
            return
        if is_relative_to_unit:
            self._evaluation.unknown_files.add(PartialPath(text, self._unit))
        else:
            self._evaluation.unknown_files.add(PartialPath(text, self._directory))

    def _reject_ignored(self, path: Path) -> None:
        """A change can put any value into a module's URL, and a checkout often holds secrets that Git ignores."""
        if self._files.is_ignored(self._evaluation.locate(path)):
            raise UnreadableProblem("Git ignores the file, so it may hold a secret")

    def evaluate(self, body: Body, name: str) -> Evaluated:
        attribute = body.get_attribute(name)
        if attribute is None:
            return None
        if self._evaluation.trace is not None:
            self._trace(attribute.expression, self._evaluation.trace)
        return evaluate_expression(attribute.expression, self._resolve)

    def evaluate_all(self, body: Body) -> None:
        """Add every argument of a body and of its nested blocks to the trace."""
        for attribute in body.attributes:
            self.evaluate(body, attribute.name)
        for block in body.blocks:
            self.evaluate_all(block.body)

    def _trace_feature(self, name: str) -> None:
        """A flag's value is unknown, because `--feature` can set it. A change to its default must still be noticed."""
        for scope, block in tuple(self._evaluation.features):
            if block.labels == (name,):
                scope.evaluate(block.body, "default")

    def _trace(self, expression: str, trace: list[str]) -> None:
        """Record what an expression depends on, also inside syntax and functions that are not evaluated."""
        trace.append(expression.strip())
        for value in list_term_values(expression, self._resolve):
            if isinstance(value, LazyObject):
                for name in value.names or ():
                    get_attribute(value, name)
            elif text := to_string(value):
                self._evaluation.traced_strings.append(text)
                trace += self._fingerprint_files(text)

    def _fingerprint_files(self, name: str) -> Iterator[str]:
        """Any string may name a file that an unsupported function or a hook reads."""
        # The definitions that are needed from a Terragrunt file are traced one by one.
        if len(name) > _MAX_PATH_LENGTH or "\n" in name or name.endswith(".hcl"):
            return
        for path in dict.fromkeys(self._evaluation.locate(start / name) for start in (self._directory, self._unit)):
            with suppress(UnreadableProblem):
                data = self._files.read(path)
                if data is not None and not self._files.is_ignored(path):
                    yield hashlib.sha256(data.replace(b"\r\n", b"\n")).hexdigest()

    def _defer(self, body: Body, name: str) -> LazyObject:
        """Return an object argument without evaluating it yet, so that a trace includes it only if it is used."""
        arguments = memoize(partial(self.evaluate, body))
        return LazyObject(lambda key: merge_objects([arguments.get(name)]).get(key))

    def evaluate_string(self, body: Body, name: str) -> str | None:
        return to_string(self.evaluate(body, name))

    def read_generate_blocks(self) -> dict[str, LazyObject]:
        return {"".join(block.labels): self._read_generate_block(block) for block in self.body.get_blocks("generate")}

    def _read_generate_block(self, block: Block) -> LazyObject:
        def look_up(name: str) -> Evaluated:
            value = self.evaluate(block.body, name)
            if name != "contents":
                return value
            contents = to_rendered(value)
            if contents is None or contents.path is not None:
                return contents
            return replace(contents, path=self.path, line=(block.body.get_attribute(name) or block).line)

        return memoize(look_up, tuple(attribute.name for attribute in block.body.attributes))

    def _export(self, name: str) -> Evaluated:
        if name == "locals":
            return self._locals
        if name == "terraform" and (blocks := self.body.get_blocks("terraform")):
            return memoize(partial(self.evaluate, blocks[0].body))
        if name == "generate" and not self.body.get_blocks("include") and not self.body.get_values("generate"):
            blocks_by_label = self.read_generate_blocks()
            return LazyObject(blocks_by_label.get, tuple(blocks_by_label))
        # The file's own `inputs` win over those of its includes, so what we find is also what Terragrunt finds.
        # Its includes may add others, so the names remain unknown.
        if name == "inputs" and self.body.get_blocks("include"):
            return self._defer(self.body, name)
        if name == "inputs":
            return self.evaluate(self.body, name)
        # These blocks are exported as a list, which also has those of the includes. So they are only traced.
        if name == "variables" and self._evaluation.trace is not None:
            self.evaluate_all(Body(blocks=self.body.get_blocks(name)))
        return None

    def _resolve(self, name: str, arguments: Sequence[Evaluated] | None) -> Evaluated:
        if arguments is None:
            return self._look_up(name)
        if name in FILE_FUNCTIONS and arguments:
            self.note_if_unknown(arguments[0], is_relative_to_unit=name == "read_terragrunt_config")
        if name == "run_cmd":  # Any argument may name a file.
            for argument in arguments:
                self.note_if_unknown(argument, is_relative_to_unit=False)

        texts = [to_string(argument) for argument in arguments]
        match name, texts:
            case "file", [str(path)]:
                return self._read_file(path)
            case "templatefile", [str(path), _]:
                return self._render_file(path, arguments[1])
            case "read_terragrunt_config", [str(path), *_]:
                return self._read_config(path)
            case "merge", _:
                return merge_objects(arguments)
            case "toset", [_]:
                return convert_to_set(arguments[0])
            case "jsondecode", [str(text)]:
                return decode_json(text)
            case "yamldecode", [str(text)]:
                return decode_yaml(text)
            case "trimspace", [str(text)]:
                return text.strip()
            case "chomp", [str(text)]:
                return text.rstrip("\r\n")
            case "to_slash" | "from_slash", [_]:
                return arguments[0]
            case "dirname", [str(path)]:
                return str(Path(path).parent)
            case "basename", [str(path)]:
                return _mark_if_unknown(Path(path).name)
            case "find_in_parent_folders", []:
                return self._find_in_parents(UNIT_FILE) or _NOT_FOUND
            case "find_in_parent_folders", [str(path)]:
                return self._find_in_parents(path) or _NOT_FOUND
            case "find_in_parent_folders", [str(path), _]:
                # The unit may run in a place where the search succeeds, so the fallback is only a possible result.
                fallback = Rendered(f"{UNKNOWN_TEXT}/{to_partial_string(arguments[1])}", is_complete=False)
                return self._find_in_parents(path) or fallback
            case _ if None not in texts:
                return self._call_path_function(name, list(filter(None, texts)))
            case _:
                return None

    def _look_up(self, name: str) -> Evaluated:
        if name == CONDITION:
            return self._evaluation.guess()
        if name == "local":
            return self._locals
        if name == "values":
            return self._look_up_values()
        if name == "path":
            return LazyObject(self._look_up_path)
        if name == "feature":
            return self._features
        if name in {"each", "count"}:
            return self._look_up_element(name)
        if name == "include" and "" in self.includes:
            return self.includes[""].exports
        if name == "include":
            return LazyObject(lambda label: self.includes[label].exports if label in self.includes else None)
        return None

    def _look_up_values(self) -> Evaluated:
        values = self._load_values()
        # A file that reads values without declaring or receiving any is run by a stack that we do not see.
        if values is NO_VALUES:
            return None
        return values

    def _look_up_path(self, name: str) -> Evaluated:
        """Each name is defined only in some files. Elsewhere Terragrunt fails, except in `try`, which is unknown."""
        if name in {"unit", "stack"}:
            return self._call_path_function("get_original_terragrunt_dir", ())
        if name not in {"include", "read"}:
            return None
        if self._file != self.path:  # The file is in a stack's copy.
            self._trace_copy_paths()
        return str(self._file)

    def _look_up_element(self, name: str) -> Evaluated:
        if self._evaluation.trace is not None:
            self._trace_elements()
        return self._element.get(name)

    def _read_file(self, name: str) -> Rendered | None:
        """Terraform's file functions are relative to the file that calls them, even if a unit includes that file."""
        path = self._evaluation.locate(self._directory / name)
        # A change can put a file's text into a module's URL, and a checkout often holds secrets such as .git/config.
        is_ignored = self._files.is_ignored(path)
        if is_ignored:
            return None
        data = self._files.read(path)
        if data is None:
            return None
        self._evaluation.read_paths.add(path)
        text = data.decode(errors="replace")
        if self._evaluation.trace is not None:
            self._evaluation.trace.append(text)
        # Without Git, only the text itself can show that it is no secret.
        if is_ignored is False or _CONFIGURATION.search(text) or _VERSION.fullmatch(text):
            return Rendered(text, path=path)
        has_only_comments = all(line.lstrip().startswith(("#", "//")) for line in text.splitlines() if line.strip())
        if has_only_comments:
            return Rendered("", path=path)
        return None

    def _render_file(self, name: str, variables: Evaluated) -> Rendered | None:
        def resolve(name: str, arguments: Sequence[Evaluated] | None) -> Evaluated:
            if arguments is None:
                return variables.get(name) if isinstance(variables, LazyObject) else None
            return None if name == "templatefile" else self._resolve(name, arguments)

        template = self._read_file(name)
        if template is None:
            return None
        return replace(render_template(template.text, resolve), path=template.path, line=0)

    def _read_config(self, name: str) -> LazyObject | None:
        """Unlike `file`, this function is relative to the unit. A directory stands for its `terragrunt.hcl`."""
        if len(self._readers) >= _MAX_READ_DEPTH:
            return None
        path = Path(os.path.normpath(self._unit / name))
        if self._files.search_directory(self._evaluation.locate(path)) is not None:
            path /= UNIT_FILE
        self._reject_ignored(path)
        scope = Scope(path, path.parent, self._evaluation, (*self._readers, self._unit))
        self._evaluation.read_paths.add(scope.path)
        return scope.exports

    def _call_path_function(self, name: str, include_labels: Sequence[str]) -> Evaluated:
        path = self._list_path_functions(include_labels).get(name)
        if path is None:
            return None
        # A unit can select its module by the name of its directory, so an edit to that name must be noticed.
        may_name_element = self._evaluation.is_expanded and name in _COPY_NAME_FUNCTIONS
        if may_name_element or UNKNOWN_TEXT in path:
            self._trace_copy_paths()
        # An absolute path still leads to the copy's files and to its parent directories.
        if Path(path).is_absolute():
            return path
        return _mark_if_unknown(path)

    def _list_path_functions(self, include_labels: Sequence[str]) -> Mapping[str, str]:
        root = self._files.within
        results = {
            "get_terragrunt_dir": str(self._unit),
            "get_original_terragrunt_dir": str((*self._readers, self._unit)[0]),
            "get_repo_root": str(root),
            "get_path_to_repo_root": os.path.relpath(root, self._unit),
            "get_path_from_repo_root": os.path.relpath(self._unit, root),
        }
        parents = [self.includes.get(label) for label in include_labels or self.includes] or [self]
        if len(parents) == 1 and parents[0] is not None:
            parent = parents[0]._directory
            results |= {
                "get_parent_terragrunt_dir": str(parent),
                "path_relative_to_include": os.path.relpath(self._unit, parent),
                "path_relative_from_include": os.path.relpath(parent, self._unit),
            }
        return results

    def _find_in_parents(self, name: str) -> str | Rendered | None:
        for parent in self._unit.parents:
            path = parent / name
            if not parent.is_relative_to(self._files.within):
                break
            if self._evaluation.has_file(path):
                return str(path)
            # Some copies may find the file here, so one in a higher directory does not apply to all of them.
            if self._evaluation.may_have_file(path):
                self._trace_copy_paths()
                return Rendered(f"{UNKNOWN_TEXT}/{name}", is_complete=False)
        return None

    def _trace_copy_paths(self) -> None:
        for evaluate_path in self._evaluation.copy_paths:
            evaluate_path()


def _mark_if_unknown(path: str) -> Evaluated:
    """The placeholder in the directory of a stack's copy must not be taken for a real name."""
    if UNKNOWN_TEXT in path:
        return Rendered(path, is_complete=False)
    return path


def load_values_file(directory: Path, evaluation: Evaluation) -> Evaluated:
    """Return the `values` of a unit or stack to which no stack passes any. Raises UnreadableProblem."""
    path = evaluation.locate(directory / _VALUES_FILE)
    if not evaluation.has_file(directory / _VALUES_FILE):
        return NO_VALUES
    # A file that Git ignores may hold a secret, which a change could put into a module's URL.
    if evaluation.files.is_ignored(path):
        return None
    scope = Scope(directory / _VALUES_FILE, directory, evaluation)
    return memoize(partial(scope.evaluate, scope.body), tuple(attribute.name for attribute in scope.body.attributes))
