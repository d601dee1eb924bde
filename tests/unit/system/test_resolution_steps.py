"""Starting below a known directory skips only the steps that lead to it."""

from lockwarden.core.system.symlinks import iter_resolution_steps


def test_steps_below_a_real_directory_are_those_from_the_top(tmp_path) -> None:
    top = tmp_path.resolve() / "tree"
    (top / "a").mkdir(parents=True)
    (top / "relative").symlink_to("../tree/a")
    (top / "absolute").symlink_to(top / "a")
    steps_to_top = len(top.parts) - 1

    for name in ("a/main.tf", "relative/main.tf", "absolute/main.tf", "../tree/a", "../other"):
        path = f"{top}/{name}"
        assert list(iter_resolution_steps(path, real_top=str(top))) == list(iter_resolution_steps(path))[steps_to_top:]

    neighbour = f"{top}-other/main.tf"
    assert list(iter_resolution_steps(neighbour, real_top=str(top))) == list(iter_resolution_steps(neighbour))
