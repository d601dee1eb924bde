"""Whether a path counts as changed because of its directory, if the edited files are named."""

import pytest
from contract.git.repositories import WorkTree

from lockwarden.core.workspace.git.changes import ChangedPaths


def is_touched(work: WorkTree, name: str, *, counts_new_directories: bool) -> bool:
    repository = work.repository()
    head = repository.resolve_commit("HEAD").id
    paths = ChangedPaths(repository, [head], [], counts_new_directories=counts_new_directories)
    return paths.touches(work.folder / name)


@pytest.mark.parametrize("counts_new_directories", [False, True])
def test_file_in_a_new_directory(work: WorkTree, counts_new_directories: bool) -> None:
    work.write("main.tf", b"")
    work.commit("first")
    work.write("rules/approvals.hcl", b"")
    touched = is_touched(work, "rules/approvals.hcl", counts_new_directories=counts_new_directories)
    assert touched is counts_new_directories


def test_directory_in_place_of_a_symlink_always_counts(work: WorkTree) -> None:
    work.write("shared/approvals.hcl", b"")
    (work.folder / "rules").symlink_to("shared")
    work.commit("first")
    work.git("rm", "rules")
    work.write("rules/approvals.hcl", b"")
    assert is_touched(work, "rules/approvals.hcl", counts_new_directories=False)
