"""Comparing an installed module with its upstream package."""

from builders.tables import table

from lockwarden.core.review.modules.model.comparison import (
    CopyState,
    compare_installed_copy,
    compute_tree_h1,
    skip_comparison,
)

A, B = "a" * 64, "b" * 64
PACKAGE = {"main.tf": A, ".hidden": A}


@table(
    ("installed", "revision", "immutable", "state"),
    [
        (PACKAGE, "", False, CopyState.EQUAL),
        ({"main.tf": A}, "", False, CopyState.EQUAL),
        (PACKAGE, "other", False, CopyState.EQUAL),
        ({"main.tf": B}, "", False, CopyState.DIFFERENT),
        ({"main.tf": B}, "", True, CopyState.CHANGED),
        ({"main.tf": B}, "today", False, CopyState.CHANGED),
        ({"main.tf": B}, "other", False, CopyState.OTHER_REVISION),
        ({"main.tf": A, ".other": A}, "today", False, CopyState.CHANGED),
    ],
)
def test_copy_state_depends_on_files_and_revision(
    installed: dict[str, str], revision: str, immutable: bool, state: CopyState
) -> None:
    result = compare_installed_copy(
        installed, PACKAGE, current_revision="today", installed_revision=revision, is_immutable=immutable
    )
    assert result.state is state
    assert (result.differences == ()) is (state is CopyState.EQUAL)
    assert (result.installed == result.package) is (state is CopyState.EQUAL)
    assert ("other" in result.reason and "today" in result.reason) is (state is CopyState.OTHER_REVISION)


def test_tree_h1_and_skipped_comparison() -> None:
    # printf '%s  main.tf\n' e3b0…b855 | sha256sum | xxd -r -p | base64
    empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
    assert compute_tree_h1({"main.tf": empty}) == "h1:pJD3aUk3bGbSs6MiKa2SE8/BRpB8ivYT3qnv2XDZ2GU="
    unknown = skip_comparison("nobody answered")
    assert (unknown.state, unknown.reason, unknown.installed) == (CopyState.UNKNOWN, "nobody answered", "")
