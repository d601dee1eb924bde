"""Nothing imports a `test_*` module, so that editing one test file cannot break another."""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
DIRECTORIES = ("benchmarks", "fuzz", "scripts", "tests")
LOADERS = {
    "__import__",
    "import_module",
    "importorskip",
    "resolve_name",
    "run_module",
    "run_path",
    "SourceFileLoader",
    "spec_from_file_location",
}
PATCHERS = {"delattr", "patch", "setattr"}
"""These import a module if their first argument is a dotted name."""
TEST_MODULE = re.compile(r"(?:^|[./])test_")
POSSIBLE_REFERENCE = re.compile(r"(?<!def )\btest_")
IMPORT_IN_SCRIPT = re.compile(r"(?:^|;) *(?:from [\w.]+ import|from|import) [\w., ]*\btest_", re.MULTILINE)


def is_string(node):
    return isinstance(node, ast.Constant) and isinstance(node.value, str)


def list_strings(node):
    return [child.value for child in ast.walk(node) if is_string(child)]


def list_imported_names(node):
    match node:
        case ast.Import(names=aliases):
            return [alias.name for alias in aliases]
        case ast.ImportFrom(module=module, names=aliases):
            return [module or "", *(alias.name for alias in aliases)]
        case ast.Call(func=ast.Name(id=function) | ast.Attribute(attr=function)):
            if function in LOADERS:
                return list_strings(node)
            if function in PATCHERS and node.args:
                return list_strings(node.args[0])
        case ast.Assign(targets=[target]) | ast.AnnAssign(target=target) | ast.AugAssign(target=target):
            if ast.unparse(target) == "pytest_plugins":
                return list_strings(node)
    return []


def imports_test_module(node):
    # A string may be a script for a subprocess.
    if is_string(node):
        return bool(IMPORT_IN_SCRIPT.search(node.value))
    return any(TEST_MODULE.search(name) for name in list_imported_names(node))


def find_forbidden_imports(root):
    """Return each import as `path:line`. A module name that is passed in a variable is not found."""
    locations = []
    for directory in DIRECTORIES:
        for path in sorted((root / directory).rglob("*.py")):
            source = path.read_text("utf-8")
            # Parsing every file would take seconds.
            if not POSSIBLE_REFERENCE.search(source):
                continue
            lines = [node.lineno for node in ast.walk(ast.parse(source)) if imports_test_module(node)]
            locations.extend(f"{path.relative_to(root).as_posix()}:{line}" for line in lines)
    return locations


def write_sample(path, source):
    """The samples have a placeholder for the module's name, because this file is checked too."""
    path.parent.mkdir(parents=True)
    path.write_text(source.replace("NAME", "test_other"))


def test_nothing_imports_a_test_module():
    assert find_forbidden_imports(ROOT) == [], "Move the shared code into a support module. See CONTRIBUTING.md."


@pytest.mark.parametrize(
    "source",
    [
        "import NAME",
        "import os, unit.NAME as other",
        "from NAME import build",
        "from tests.unit.NAME import *",
        "from unit import NAME",
        "from unit import (\n  tars,\n  NAME as other,\n)",
        "from . import NAME",
        "from ..NAME import build",
        "def build(): from unit.NAME import VALUE",
        "if TYPE_CHECKING: import unit.NAME",
        "importlib.import_module('unit.NAME')",
        "import_module(name='.NAME', package='unit')",
        "import_module(f'{package}.NAME')",
        "__import__('unit', fromlist=['NAME'])",
        "pytest.importorskip('unit.NAME')",
        "pkgutil.resolve_name('unit.NAME:build')",
        "runpy.run_module('unit.NAME')",
        "runpy.run_path(ROOT / 'unit/NAME.py')",
        "SourceFileLoader('other', 'NAME.py')",
        "spec_from_file_location('other', ROOT / 'NAME.py')",
        "mock.patch('unit.NAME.VALUE')",
        "monkeypatch.setattr('unit.NAME.VALUE', 1)",
        "monkeypatch.delattr('unit.NAME.VALUE')",
        "pytest_plugins = ['unit.NAME']",
        "pytest_plugins: str = 'unit.NAME'",
        "pytest_plugins += ['unit.NAME']",
        "SCRIPT = 'from unit.NAME import build'",
        "SCRIPT = 'import os; from unit import NAME'",
    ],
)
def test_each_form_of_import_is_found(tmp_path, source):
    write_sample(tmp_path / "tests/sample.py", source)
    assert find_forbidden_imports(tmp_path) == ["tests/sample.py:1"]


@pytest.mark.parametrize("directory", ["benchmarks", "fuzz", "scripts", "tests/unit/trust/policy"])
def test_each_directory_is_searched(tmp_path, directory):
    write_sample(tmp_path / directory / "sample.py", "import os\nimport NAME")
    assert find_forbidden_imports(tmp_path) == [f"{directory}/sample.py:2"]


@pytest.mark.parametrize(
    "source",
    [
        "from tests.builders import latest_release  # as in NAME",
        "# import NAME",
        "'See unit/NAME.py.'",
        "run(['pytest', 'unit/NAME.py'])",
        "monkeypatch.setattr(options, 'path', 'NAME.py')",
    ],
)
def test_other_mentions_are_allowed(tmp_path, source):
    write_sample(tmp_path / "tests/sample.py", source)
    assert find_forbidden_imports(tmp_path) == []
