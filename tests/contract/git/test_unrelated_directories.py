"""The hook's shortened searches find what the full ones do."""

import random
import shutil
from itertools import product
from pathlib import Path

import pytest
from contract.git.repositories import Home, WorkTree

from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.configuration.parsing.names import STACK_SUFFIXES, TERRAGRUNT_FILES
from lockwarden.core.workspace.discovery.unrelated_directories import skip_unrelated_directories
from lockwarden.core.workspace.layout.configuration_index import find_configurations
from lockwarden.core.workspace.layout.file_trees import WorkingTree
from lockwarden.core.workspace.lock_file_search import walk_lock_files

NAMES = (
    *("main.tf", "a.tofu", "a.tf.json", "a.tofu.json", "generated.tf"),
    *(".terraform.lock.hcl", ".Terraform.lock.HCL", ".terraform.lock.h\u200ccl", ".a-b.terraform.lock.hcl"),
    *sorted(TERRAGRUNT_FILES),
    *(f"a{suffix}" for suffix in STACK_SUFFIXES),
)
DIRECTORIES = ("a", "A", "é", ".hidden", "build", "node_modules")
EVENTS = ("nothing", "file", "directory", "file symlink", "directory symlink", "file to directory", "moved", "clone")


@pytest.fixture(autouse=True)
def _enter_repository(work: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(work.folder)
    work.write(".gitignore", b"build/\ngenerated.tf\n")


def touch(path: Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.touch()


def open_hook_reads(work: WorkTree) -> SharedReads:
    reads = SharedReads()
    skip_unrelated_directories(reads, work.environ)
    return reads


def search(work: WorkTree, reads: SharedReads) -> tuple[dict, list]:
    files = WorkingTree(work.environ, DownloadedModules(), reads=reads)
    lock_files = walk_lock_files(Path(), unrelated=reads.unrelated_directories or ())
    return find_configurations(files, Path.cwd()), list(lock_files)


def apply_event(event: str, place: Path, name: str, library: WorkTree, chance: random.Random) -> None:
    match event:
        case "file":
            touch(place / name)
        case "directory":
            touch(place.joinpath(*chance.choices(DIRECTORIES, k=2), name))
        case "file symlink":
            (place / name).symlink_to("code")
        case "directory symlink":
            (place / "link").symlink_to(library.folder)
        case "file to directory" if "build" not in place.parts:
            (place / "code").unlink()
            touch(place / "code" / name)
        case "moved":
            touch(place / name)
            moved = place.rename(f"{place}-moved")
            place.symlink_to(moved.name)
        case "clone":
            clone = place / chance.choice((".", *DIRECTORIES))
            shutil.copytree(library.folder / ".git", clone / ".git")
            touch(clone / name)


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.thorough) for seed in range(1, 10))])
def test_generated_layout_has_the_same_roots_and_lock_files(work: WorkTree, home: Home, seed: int) -> None:
    chance = random.Random(seed)
    library = home.init("library")
    library.write("deep/root/main.tf", b"")
    library.write("deep/root/.terraform.lock.hcl", b"")
    library.commit()
    work.git("-c", "protocol.file.allow=always", "submodule", "add", str(library.folder), "vendor/shared/library")

    unstaged = []
    for number, (event, name, is_tracked) in enumerate(product(EVENTS, NAMES, (True, False))):
        place = Path(f"group{number // 4}", f"place{number}", *chance.choices(DIRECTORIES, k=chance.randrange(3)))
        touch(place / "code")
        if is_tracked:
            apply_event(event, place, name, library, chance)
        else:
            unstaged.append((event, place, name))
    work.git("add", "--force", ".")
    for event, place, name in unstaged:
        apply_event(event, place, name, library, chance)

    reads = open_hook_reads(work)
    roots, lock_files = search(work, SharedReads())
    assert reads.unrelated_directories
    assert Path.cwd() / "vendor/shared/library/deep/root" in roots
    assert search(work, reads) == (roots, lock_files)
    assert search(work, reads) == (roots, lock_files), "a later step of the hook reuses the listings"


def test_application_is_skipped_beside_and_inside_a_root(work: WorkTree) -> None:
    for name in ("web/locales/en.json", "infra/main.tf", "infra/lambda/index.js"):
        work.write(name, b"")
    work.commit()
    assert open_hook_reads(work).unrelated_directories == {str(Path.cwd() / name) for name in ("web", "infra/lambda")}


def test_nothing_is_skipped_if_git_fails(work: WorkTree) -> None:
    work.write("web/index.js", b"")
    work.commit()
    work.write(".git/index", b"damaged")
    assert open_hook_reads(work).unrelated_directories is None
