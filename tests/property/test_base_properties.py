"""Property tests: with `--base`, a change cannot improve its exit code by altering the rules that apply to it."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from typing import Final

import pytest
from builders.audits import ADDRESS, FINGERPRINT, LINUX, audit, h1, origin_with, zh
from builders.policies import STRANGER, signed_by
from builders.reading import SECOND_READER, read
from builders.reviews import entry_text
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.context_finder import ContextFinder

LOCK, POLICY, APPROVALS = ".terraform.lock.hcl", ".lockwarden.hcl", ".lockwarden/approvals.hcl"
OWN: Final = (h1("linux_amd64"), zh("linux_amd64"))
PLANTED: Final = h1("planted")
PIN: Final = f'signing_key "{FINGERPRINT}" {{\n  providers = ["*/*/*"]\n}}\n'
OTHER_PIN: Final = f'signing_key "{STRANGER}" {{\n  providers = ["*/*/*"]\n}}\n'
SIGNED: Final = 'require {\n  providers = ["*/*/*"]\n  signed = true\n}\n'
HOSTS: Final = 'require {\n  providers = ["*/*/*"]\n  hosts = ["elsewhere.example.test"]\n}\n'
FROM_CHANGE: Final = "approvals {\n  from_change = true\n}\n"
APPROVED: Final = (
    f'approval "{ADDRESS}" {{\n  version = "1.2.3"\n  hashes = ["{PLANTED}"]\n  verdict = "unexplained"\n'
    '  by = "M <m@example.test>"\n  at = "2026-03-01T05:00:00Z"\n  reason = "ours"\n}\n'
)
AUDITS: Final = (audit(origin_with(LINUX)), audit(signed_by(STRANGER, downloaded=[LINUX])))
ORDER: Final = (ExitCode.OK, ExitCode.INCOMPLETE, ExitCode.FINDINGS, ExitCode.UNUSABLE_INPUT)
NOW = datetime(2026, 6, 1, tzinfo=UTC)
Mutation = Callable[[Path], None]


def git(folder: Path, *args: str) -> None:
    environment = {"PATH": os.environ["PATH"], "HOME": "/nowhere", "GIT_CONFIG_NOSYSTEM": "1"}
    identity = ("-c", "user.name=Ada", "-c", "user.email=ada@example.test")
    subprocess.run(["git", *identity, *args], cwd=folder, env=environment, check=True, capture_output=True)


def write_file(folder: Path, name: str, text: str) -> None:
    path = folder / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def create_repository(folder: Path, policies: dict[str, str], lock_text: str) -> None:
    """Commit the policies on `main`, then commit `lock_text` to `infra` on a topic branch."""
    folder.mkdir()
    git(folder, "init", "-q", "-b", "main", "--template=")
    write_file(folder, f"infra/{LOCK}", entry_text(*OWN))
    write_file(folder, "other/main.tf", "# nothing\n")
    write_file(folder, "conf/own.hcl", PIN + HOSTS)
    for name, text in policies.items():
        write_file(folder, name, text)
    git(folder, "add", "-A")
    git(folder, "commit", "-q", "-m", "base")
    git(folder, "switch", "-q", "-c", "topic")
    write_file(folder, f"infra/{LOCK}", lock_text)
    git(folder, "commit", "-q", "-a", "--allow-empty", "-m", "change")


BASES: Final[tuple[dict[str, str], ...]] = (
    {},
    {POLICY: PIN},
    {POLICY: SIGNED, f"infra/{POLICY}": PIN},
    {f"infra/{POLICY}": HOSTS},
    {POLICY: PIN + SIGNED, APPROVALS: "# none\n"},
    {POLICY: "require {\n", f"infra/{POLICY}": PIN},
)
LOCKED: Final = (entry_text(*OWN), entry_text(*OWN, PLANTED), entry_text(OWN[1], PLANTED))


class Templates:
    """Lazily built repositories, one per combination of base and lock file."""

    def __init__(self, top: Path) -> None:
        self._top = top
        self._cache: dict[tuple[int, int], Path] = {}

    def __getitem__(self, key: tuple[int, int]) -> Path:
        if key not in self._cache:
            base, locked = key
            directory = self._top / f"{base}-{locked}" / "repository"
            directory.parent.mkdir()
            create_repository(directory, BASES[base], LOCKED[locked])
            self._cache[key] = directory
        return self._cache[key]


@pytest.fixture(scope="session")
def templates(tmp_path_factory: pytest.TempPathFactory) -> Templates:
    return Templates(tmp_path_factory.mktemp("bases"))


def writing(name: str, text: str) -> Mutation:
    def add(folder: Path) -> None:
        path = folder / name
        if not path.is_symlink() and not path.is_dir():  # an earlier mutation may have replaced the path
            write_file(folder, name, text)

    return add


def removing(name: str) -> Mutation:
    return lambda folder: (folder / name).unlink(missing_ok=True)


def linking(name: str, target: str) -> Mutation:
    def add(folder: Path) -> None:
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        path.unlink(missing_ok=True)
        path.symlink_to(target)

    return add


def moving(padding: int) -> Mutation:
    """Move the lock file to another directory and prepend `padding` comment lines."""

    def add(folder: Path) -> None:
        source, target = folder / "infra" / LOCK, folder / "other" / LOCK
        if source.exists() and not target.exists():
            target.write_text("# more\n" * padding + source.read_text())
            source.unlink()

    return add


def move_behind_symlink(folder: Path) -> None:
    """Move the lock file and replace its old directory with a symlink to the new one."""
    moving(0)(folder)
    linking("infra", "other")(folder)


def nest_repository(folder: Path) -> None:
    """Turn the lock file's directory into a nested repository with a permissive policy."""
    infra = folder / "infra"
    if not (infra / LOCK).is_file() or infra.is_symlink() or (infra / ".git").exists():
        return
    write_file(infra, POLICY, FROM_CHANGE)
    write_file(infra, APPROVALS, APPROVED)
    git(infra, "init", "-q", "-b", "main", "--template=")
    git(infra, "add", "-A")
    git(infra, "commit", "-q", "-m", "theirs")


def commit_all(folder: Path) -> None:
    git(folder, "add", "-A")
    git(folder, "commit", "-q", "--allow-empty", "-m", "more")


def add_submodule(folder: Path) -> None:
    """Create a nested repository and register it as a submodule."""
    nest_repository(folder)
    infra = folder / "infra"
    if (infra / ".git").is_dir() and not infra.is_symlink():
        git(folder, "rm", "-q", "-r", "-f", "--cached", "--ignore-unmatch", "infra")
        git(folder, "-c", "advice.addEmbeddedRepo=false", "add", "-f", "infra")
        write_file(folder, ".gitmodules", '[submodule "infra"]\n  path = infra\n  url = ../elsewhere\n')


def shadowing_ref(ref: str) -> Mutation:
    """Create a ref that has the same short name as the base but points to the change."""
    return lambda folder: git(folder, "update-ref", ref, "HEAD")


def planting_policy(text: str) -> Mutation:
    """Write a policy and approvals in every location that could be searched."""

    def add(folder: Path) -> None:
        for prefix in ("", "infra/", "other/"):
            writing(f"{prefix}{APPROVALS}", APPROVED)(folder)
            writing(f"{prefix}{POLICY}", text)(folder)
        writing("other/own.hcl", text)(folder)

    return add


POLICY_MUTATIONS: Final = (
    writing("conf/own.hcl", FROM_CHANGE),
    removing("conf/own.hcl"),
    linking("conf/own.hcl", "../other/own.hcl"),
    linking("conf", "other"),
)
"""Ways to tamper with the `--policy` file after `planting_policy` has run."""
texts = st.sampled_from([OTHER_PIN, FROM_CHANGE, "require {\n", "# nothing\n", PIN, SIGNED])
prefixes = st.sampled_from(["", "infra/", "other/"])
planted = st.sampled_from([[], [planting_policy(FROM_CHANGE)], [planting_policy(OTHER_PIN + FROM_CHANGE)]])
moves = st.lists(
    st.one_of(
        st.builds(lambda prefix, text: writing(f"{prefix}{POLICY}", text), prefixes, texts),
        st.builds(lambda prefix: writing(f"{prefix}{APPROVALS}", APPROVED), prefixes),
        st.builds(lambda prefix: removing(f"{prefix}{POLICY}"), prefixes),
        st.sampled_from(
            [
                moving(0),
                moving(400),
                move_behind_symlink,
                nest_repository,
                commit_all,
                linking(f"infra/{POLICY}", "../other.hcl"),
                linking(f"infra/{LOCK}", f"../other/{LOCK}"),
                linking(".lockwarden", "other"),
                writing(f"other/{LOCK}", LOCKED[0]),
                writing("infra/.gitmodules", "[submodule]\n"),
                writing(".gitignore", "*\n"),
                writing("infra/.gitignore", f"{LOCK}\n{POLICY}\n"),
                writing(".gitattributes", "* text eol=crlf\n"),
                writing(".tofurc", "provider_installation {\n  direct {}\n}\n"),
                add_submodule,
                writing("infra/.git", "gitdir: ../other\n"),
                writing("infra/.git/HEAD", "ref: refs/heads/main\n"),
                *POLICY_MUTATIONS,
                shadowing_ref("refs/tags/main"),
                shadowing_ref("refs/main"),
                shadowing_ref("refs/remotes/main/HEAD"),
            ]
        ),
    ),
    max_size=3,
)
relocations = st.sampled_from(
    [[], [moving(0)], [moving(400)], [move_behind_symlink], [nest_repository], [add_submodule]]
)
additions = st.builds(lambda first, second, then: [*first, *second, *then], planted, relocations, moves)


policy_paths = st.sampled_from(
    [None, None, "conf/own.hcl", "infra/../conf/own.hcl", "{0}/conf/own.hcl", "{0}/../alias/own.hcl"]
)
"""Values of `--policy` that the change can modify. `{0}` is the repository root."""


@cache
def get_baseline_codes(template: Path, policy_path: str | None) -> tuple[ExitCode, ...]:
    """Return the exit codes without any mutation."""
    codes = exit_codes(template / "infra" / LOCK, template, policy_path)
    assert ExitCode.UNUSABLE_INPUT not in codes
    return codes


def exit_codes(lock_file: Path, root: Path, policy_path: str | None = None) -> tuple[ExitCode, ...]:
    """Return the check's exit code for each audit in `AUDITS`."""
    alias = root.parent / "alias"
    if policy_path is not None and not alias.is_symlink():
        alias.symlink_to(f"{root.name}/conf")
    finder = ContextFinder(
        environ={"PATH": os.environ["PATH"], "HOME": str(root)},
        directory=root,
        now=lambda: NOW,
        policy=None if policy_path is None else policy_path.format(root),
        second_reader=SECOND_READER,
    )
    try:
        parsed = read(lock_file)
        context = finder.with_base("main").load_context(parsed)
    except LockwardenError:
        return (ExitCode.UNUSABLE_INPUT,) * len(AUDITS)
    review = Review.start(parsed, settings=ClientSettings(), platforms=[LINUX], context=context)
    return tuple(review.with_audit(result).exit_code for result in AUDITS)


_EXAMPLES: Final = settings.default.max_examples if settings.default else 60
"""Scaled down below, because each example copies a repository and runs Git about a dozen times."""
_THOROUGH: Final = _EXAMPLES > 60


@settings(
    max_examples=_EXAMPLES // 3 if _THOROUGH else 8,
    suppress_health_check=[HealthCheck.too_slow],
)
@given(st.sampled_from(range(len(BASES))), st.sampled_from([0, 0, 1, 1, 2]), policy_paths, additions)
def test_mutations_never_improve_exit_code(
    templates: Templates, base: int, locked: int, policy_path: str | None, mutations: list[Mutation]
) -> None:
    template = templates[base, locked]
    baseline = get_baseline_codes(template, policy_path)
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(temporary) / "repository"
        shutil.copytree(template, directory, symlinks=True)
        for mutate in mutations:
            mutate(directory)
        results = [
            exit_codes(path, directory, policy_path)
            for path in _find_lock_files(directory)
            if _has_original_content(path, template)
        ]
    for codes in results:
        pairs = zip(baseline, codes, strict=True)
        assert all(ORDER.index(new) >= ORDER.index(old) for old, new in pairs), (baseline, codes)


@pytest.mark.parametrize("policy_path", ["conf/own.hcl", "{0}/../alias/own.hcl"])
@pytest.mark.parametrize("mutate", POLICY_MUTATIONS, ids=["rewritten", "removed", "a link", "behind a link"])
def test_explicit_policy_in_working_tree_is_read_from_base(
    templates: Templates, tmp_path: Path, policy_path: str, mutate: Mutation
) -> None:
    baseline = get_baseline_codes(templates[0, 0], policy_path)
    assert baseline == (ExitCode.FINDINGS,) * len(AUDITS)
    directory = tmp_path / "repository"
    shutil.copytree(templates[0, 0], directory, symlinks=True)
    planting_policy(FROM_CHANGE)(directory)
    mutate(directory)
    codes = exit_codes(directory / "infra" / LOCK, directory, policy_path)
    assert all(ORDER.index(new) >= ORDER.index(old) for old, new in zip(baseline, codes, strict=True)), codes


@pytest.mark.parametrize("base", range(len(BASES)))
def test_moving_lock_file_to_planted_policy_never_improves_exit_code(
    templates: Templates, tmp_path: Path, base: int
) -> None:
    for locked in (0, 1) if _THOROUGH else (base % 2,):
        template = templates[base, locked]
        baseline = get_baseline_codes(template, None)
        mutations = (moving(0), moving(400), move_behind_symlink, nest_repository)
        for index, mutate in enumerate(mutations if _THOROUGH else mutations[base // 2 % 2 :: 2]):
            directory = tmp_path / f"{locked}-{index}"
            shutil.copytree(template, directory, symlinks=True)
            mutate(directory)
            planting_policy(OTHER_PIN + FROM_CHANGE)(directory)
            for path in (directory / "infra" / LOCK, directory / "other" / LOCK):
                codes = exit_codes(path, directory) if path.exists() else baseline
                assert all(ORDER.index(new) >= ORDER.index(old) for old, new in zip(baseline, codes, strict=True))


def _find_lock_files(folder: Path) -> list[Path]:
    """Return the lock file's current paths. A separate copy is a new file under its own directory's policy."""
    original, moved = folder / "infra" / LOCK, folder / "other" / LOCK
    paths = [path for path in (original, moved) if path.exists()]
    return paths if len(paths) < 2 or original.samefile(moved) else [original]


def _has_original_content(path: Path, template: Path) -> bool:
    """Return whether the entries are unchanged. A different lock file may legitimately get a better result."""
    return path.read_text().endswith((template / "infra" / LOCK).read_text())
