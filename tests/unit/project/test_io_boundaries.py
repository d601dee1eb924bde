"""Only designated modules access the clock, environment and filesystem."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from builders.tables import table

ROOT: Final = Path(__file__).parents[3]
PROCESS_STATE: Final = frozenset(
    {
        *(
            "os.environ",
            "os.environb",
            "os.getenv",
            "os.getenvb",
            "os.putenv",
            "os.path.expanduser",
            "os.path.expandvars",
        ),
        *("datetime.now", "datetime.utcnow", "datetime.today", "date.today", "time.time", "time.time_ns"),
        *("time.localtime", "time.gmtime", "time.ctime", "Path.home", "getpass.getuser"),
        *("urllib.request.getproxies", "urllib.request.getproxies_environment", "getproxies", "environ", "getenv"),
        *("platformdirs.user_cache_path", "platformdirs.user_state_path", "shutil.which", "socket.gethostname"),
    }
)
"""Names that only `core/system/environment.py` may use."""
ENVIRONMENT_MODULE: Final = "core/system/environment.py"


ATTRIBUTES: Final = frozenset(name.rpartition(".")[2] for name in PROCESS_STATE)
MODULES: Final = frozenset(name.rpartition(".")[0] for name in PROCESS_STATE if name.islower()) - {""}
PREFILTER: Final = re.compile(
    rf"{'|'.join(re.escape(name) for name in sorted(PROCESS_STATE) if '.' in name)}|expanduser"
    rf"|\bfrom ({'|'.join(map(re.escape, sorted(MODULES)))}) import"
)
"""Prefilter that avoids parsing unrelated modules."""


def find_process_access(source: str) -> Iterator[tuple[int, str]]:
    """Yield the line and name of each access to process state."""
    if not PREFILTER.search(source):
        return
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Attribute(attr=last) if last in ATTRIBUTES:
                name = ast.unparse(node)
                if {name, name.removeprefix("datetime.")} & PROCESS_STATE or last == "expanduser":
                    yield node.lineno, name
            case ast.ImportFrom(module=module, names=names):
                yield from (
                    (node.lineno, f"{module}.{alias.name}")
                    for alias in names
                    if f"{module}.{alias.name}" in PROCESS_STATE
                )


def list_modules() -> list[str]:
    return sorted(
        str(path.relative_to(ROOT)) for top in ("core", "cli", "tui", "demo") for path in (ROOT / top).rglob("*.py")
    )


def test_only_the_environment_module_reads_process_state() -> None:
    accesses = {name: [*find_process_access((ROOT / name).read_text())] for name in list_modules()}
    assert {name for name, uses in accesses.items() if uses} == {ENVIRONMENT_MODULE}, accesses


@table(
    "source",
    [
        "import os\nx = os.environ['HOME']",
        "import os\ndef f(e=os.environ): ...",
        "from os import environ",
        "from datetime import datetime\ndatetime.now()",
        "import datetime\ndatetime.datetime.now()",
        "import time\ndef f(now=time.time): ...",
        "from urllib.request import getproxies",
        "from pathlib import Path\nPath('~').expanduser()",
    ],
)
def test_process_state_access_is_detected(source: str) -> None:
    assert [*find_process_access(source)]
    assert not [*find_process_access("def f(place, now):\n    return place.environ, place.now(), now()")]


PURE_PACKAGES: Final = (
    *("values", "terraform", "trust", "review", "reports", "extras/backfill/metadata", "extras/organisation/reports"),
    *("authentication/cosign", "authentication/evidence", "authentication/keys", "authentication/ssh"),
)
NOT_FILE_ACCESS: Final = {
    "core/review/modules/model/reading.py": ("self._files.",),
    "core/review/modules/model/terragrunt_calls.py": ("exists",),
    "core/terraform/configuration/evaluation/expressions.py": ("resolve",),
    "core/terraform/configuration/terragrunt/units.py": ("self._files.",),
    "core/terraform/configuration/terragrunt/scope.py": ("self._files.", "self.files."),
    "core/authentication/ssh/ssh_signature.py": ("reader.read_bytes",),
    "core/authentication/ssh/ssh_wire.py": ("self.read_bytes",),
}
"""Calls on injected interfaces and in-memory readers that share a name with a `Path` method."""
FILE_FUNCTIONS: Final = frozenset(
    {
        *(
            "open",
            "open_to_read",
            "read_bytes",
            "read_text",
            "write_bytes",
            "write_text",
            "exists",
            "lexists",
            "is_file",
            "is_dir",
        ),
        *("is_symlink", "islink", "stat", "lstat", "fstat", "listdir", "scandir", "iterdir", "glob", "rglob"),
        *("cwd", "getcwd", "absolute", "abspath"),
        *("walk", "resolve", "realpath", "readlink", "mkdir", "touch", "unlink", "rename", "mkstemp"),
    }
)
"""Names of functions and methods that access the filesystem."""
FILE_PREFILTER: Final = re.compile(rf"\b(?:{'|'.join(sorted(FILE_FUNCTIONS))})\b")


def find_file_access(source: str) -> Iterator[tuple[int, str]]:
    """Yield the line and text of each filesystem call."""
    if not FILE_PREFILTER.search(source):
        return
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)) if name in FILE_FUNCTIONS:
                yield node.lineno, ast.unparse(node.func)


@table("package", PURE_PACKAGES)
def test_rules_and_parsers_do_not_access_files(package: str) -> None:
    names = [name for name in list_modules() if name.startswith(f"core/{package}/")]
    assert names
    calls = [
        (name, line, call)
        for name in names
        for line, call in find_file_access((ROOT / name).read_text())
        if not call.startswith(NOT_FILE_ACCESS.get(name, ()))
    ]
    assert calls == []


def test_policies_are_read_only_through_the_loader() -> None:
    """The loader normalises mirror paths, so that a rule also matches a source reached through a symlink."""
    importers = {
        name
        for name in list_modules()
        if "read_policy" in (source := (ROOT / name).read_text())
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.ImportFrom) and any(alias.name == "read_policy" for alias in node.names)
    }
    assert importers == {"core/workspace/files/policy_files.py", "core/trust/policy/edit.py"}
