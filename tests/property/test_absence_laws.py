"""Property test: hiding lock files never improves the exit code of `check -r --base`."""

from __future__ import annotations

import tempfile
from collections.abc import Callable
from pathlib import Path

from adversarial.checkout import LOCK, Checkout, locked, requiring
from adversarial.hiding import HARMLESS, HIDING
from hypothesis import given, settings
from hypothesis import strategies as st

WORSE = (0, 3, 1, 2)
"""From best to worst."""
FOLDERS = ("net", "app", "data")


@given(
    losing=st.lists(st.sampled_from(FOLDERS), unique=True, max_size=2),
    hiding=st.dictionaries(st.sampled_from(FOLDERS), st.sampled_from([*HIDING, *HARMLESS]), min_size=1),
)
@settings(max_examples=5, deadline=None)
def test_nothing_that_a_change_adds_to_hide_lock_files_makes_the_exit_code_better(
    losing: list[str], hiding: dict[str, Callable[[Checkout, str], None]]
) -> None:
    with tempfile.TemporaryDirectory() as root:
        files: dict[str, str] = {}
        for directory in FOLDERS:
            files |= {
                f"{directory}/main.tf": requiring(f"{directory}-one", f"{directory}-two"),
                f"{directory}/{LOCK}": locked(f"{directory}-one", f"{directory}-two"),
            }
        checkout = Checkout.of(Path(root).resolve() / "checkout", files)
        checkout.write({f"{name}/{LOCK}": locked(f"{name}-one") for name in losing})
        before = checkout.check("-r")
        for target, hide in hiding.items():
            hide(checkout, target)
        checkout.commit()
        after = checkout.check("-r")
        assert WORSE.index(after.code) >= WORSE.index(before.code), (before.out, after.out)
        assert after.code == 1 or not any(hide in HIDING for hide in hiding.values())
