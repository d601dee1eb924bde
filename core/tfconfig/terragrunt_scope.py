"""Evaluate the expressions of one Terragrunt file.

Only functions that compute paths or read the repository are supported. `get_env` and `run_cmd` are not, because a pull
request could use them to run commands, or to send a secret to a host as part of a module source.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.tfconfig.expressions import (
    CONDITION,
    Evaluated,
    LazyObject,
    Rendered,
    evaluate_expression,
    list_references,
    memoize,
    render_template,
    to_rendered,
    to_string,
)
from lockwarden.core.tfconfig.files import ConfigurationFiles
from lockwarden.core.tfconfig.syntax import Block, Body, UnreadableProblem

_DEFAULT_FILE: Final = "terragrunt.hcl"
_MAX_READ_DEPTH: Final = 4
_BLOCK_TYPES: Final = "terraform|required_providers|provider|module|variable|locals|output|resource|data|moved|import"
_CONFIGURATION: Final = re.compile(
    rf'^[ \t]*+(?:{_BLOCK_TYPES})(?:[ \t][^=\n{{]*+)?\{{|\A\s*+\{{\s*+"(?:{_BLOCK_TYPES})"\s*+:', re.MULTILINE
)
_VERSION: Final = re.compile(r"(?:[\s,<>=!~]*+v?\d{1,4}(?:\.\d{1,4}){1,2}(?:-[a-z]{1,8}\.?\d{0,3})?){1,4}\s*")


@dataclass(kw_only=True)
class Evaluation:
    """The settings and records that all scopes of one unit share."""

    files: ConfigurationFiles
    guess: bool | None = None
    """The result to assume for unknown conditions."""
    trace: list[str] | None = None
    """If set, receives every definition and file that was needed."""
    read_paths: set[Path] = field(default_factory=set)
    """The files that functions have read."""


class Scope:
    """One Terragrunt file, evaluated on behalf of a unit."""

    def __init__(self, path: Path, unit: Path, evaluation: Evaluation, readers: tuple[Path, ...] = ()) -> None:
        """`readers` are the directories whose `read_terragrunt_config` calls led here. Raises UnreadableProblem."""
        if path.suffix == ".json" or (body := evaluation.files.parse_file(path)) is None:
            raise UnreadableProblem("not an HCL file")
        self.path = path
        self.body = body
        self.includes: dict[str, Scope] = {}
        self._unit = unit
        self._readers = readers
        self._evaluation = evaluation
        self._files = evaluation.files
        local_body = Body(tuple(local for block in body.get_blocks("locals") for local in block.body.attributes))
        self._locals = memoize(partial(self.evaluate, local_body))
        self.exports = memoize(self._export)
        """The file as `read_terragrunt_config` and an exposed `include` present it."""

    def load_include(self, block: Block) -> Scope:
        """Raises UnreadableProblem."""
        path = self.evaluate_string(block.body, "path")
        if path is None:
            raise UnreadableProblem("Lockwarden cannot evaluate the `path` of the included file")
        scope = Scope(Path(os.path.normpath(self._unit / path)), self._unit, self._evaluation)
        self.includes["".join(block.labels)] = scope
        return scope

    def evaluate(self, body: Body, name: str) -> Evaluated:
        attribute = body.get_attribute(name)
        if attribute is None:
            return None
        if self._evaluation.trace is not None:
            self._evaluation.trace.append(attribute.expression.strip())
            for reference in list_references(attribute.expression):  # Also inside syntax that is not evaluated.
                evaluate_expression(reference, self._resolve)
        return evaluate_expression(attribute.expression, self._resolve)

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
        return self.evaluate(self.body, name) if name == "inputs" else None

    def _resolve(self, name: str, arguments: Sequence[Evaluated] | None) -> Evaluated:
        if arguments is None:
            return self._look_up(name)
        texts = [to_string(argument) for argument in arguments]
        match name, texts:
            case "file", [str(path)]:
                return self._read_file(path)
            case "templatefile", [str(path), _]:
                return self._render_file(path, arguments[1])
            case "read_terragrunt_config", [str(path), *_]:
                return self._read_config(path)
            case "trimspace", [str(text)]:
                return text.strip()
            case "chomp", [str(text)]:
                return text.rstrip("\r\n")
            case "dirname", [str(path)]:
                return str(Path(path).parent)
            case "basename", [str(path)]:
                return Path(path).name
            case "find_in_parent_folders", []:
                return self._find_in_parents(_DEFAULT_FILE)
            case "find_in_parent_folders", [str(path), *_]:
                return self._find_in_parents(path)
            case _ if None not in texts:
                return self._list_path_functions(list(filter(None, texts))).get(name)
            case _:
                return None

    def _look_up(self, name: str) -> Evaluated:
        if name == CONDITION:
            return self._evaluation.guess
        if name == "local":
            return self._locals
        if name == "include" and "" in self.includes:
            return self.includes[""].exports
        if name == "include":
            return LazyObject(lambda label: self.includes[label].exports if label in self.includes else None)
        return None

    def _read_file(self, name: str) -> Rendered | None:
        """Terraform's file functions are relative to the file that calls them, even if a unit includes that file."""
        path = Path(os.path.normpath(self.path.parent / name))
        data = self._files.read(path)
        if data is None:
            return None
        self._evaluation.read_paths.add(path)
        text = data.decode(errors="replace")
        if self._evaluation.trace is not None:
            self._evaluation.trace.append(text)
        # A pull request can put a file's text into a module's URL, and a checkout in CI often holds secrets such as
        # .git/config or .env. The text must therefore be configuration or a version. A symlink can fake the name.
        if _CONFIGURATION.search(text) or _VERSION.fullmatch(text):
            return Rendered(text, path=path)
        has_only_comments = all(line.lstrip().startswith(("#", "//")) for line in text.splitlines() if line.strip())
        return Rendered("", path=path) if has_only_comments else None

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
        if self._files.list_directory(path) is not None:
            path /= _DEFAULT_FILE
        scope = Scope(path, path.parent, self._evaluation, (*self._readers, self._unit))
        self._evaluation.read_paths.add(path)
        return scope.exports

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
            parent = parents[0].path.parent
            results |= {
                "get_parent_terragrunt_dir": str(parent),
                "path_relative_to_include": os.path.relpath(self._unit, parent),
                "path_relative_from_include": os.path.relpath(parent, self._unit),
            }
        return results

    def _find_in_parents(self, name: str) -> str | None:
        for parent in self._unit.parents:
            if parent.is_relative_to(self._files.within):
                path = parent / name
                listing = self._files.list_directory(path.parent)
                if listing is not None and path.name in listing.names:
                    return str(path)
        return None
