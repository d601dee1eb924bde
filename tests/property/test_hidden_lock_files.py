"""Property test: hiding lock files never improves the exit code of `check -r --base`."""

import tempfile
from collections.abc import Callable
from pathlib import Path

from adversarial.checkout import LOCK, Checkout, config_text, lock_text
from adversarial.hidden_lock_files import HARMLESS, HIDING
from hypothesis import given, settings
from hypothesis import strategies as st

EXIT_CODE_ORDER = (0, 3, 1, 2)
"""From best to worst."""
FOLDERS = ("net", "app", "data")


@given(
    losing=st.lists(st.sampled_from(FOLDERS), unique=True, max_size=2),
    hiding=st.dictionaries(st.sampled_from(FOLDERS), st.sampled_from([*HIDING, *HARMLESS]), min_size=1),
)
@settings(max_examples=5, deadline=None)
def test_hiding_lock_files_never_improves_exit_code(
    losing: list[str], hiding: dict[str, Callable[[Checkout, str], None]]
) -> None:
    with tempfile.TemporaryDirectory() as root:
        files: dict[str, str] = {}
        for directory in FOLDERS:
            files |= {
                f"{directory}/main.tf": config_text(f"{directory}-one", f"{directory}-two"),
                f"{directory}/{LOCK}": lock_text(f"{directory}-one", f"{directory}-two"),
            }
        checkout = Checkout.of(Path(root).resolve() / "checkout", files)
        checkout.write({f"{name}/{LOCK}": lock_text(f"{name}-one") for name in losing})
        before = checkout.check("-r")
        for target, hide in hiding.items():
            hide(checkout, target)
        checkout.commit()
        after = checkout.check("-r")
        assert EXIT_CODE_ORDER.index(after.code) >= EXIT_CODE_ORDER.index(before.code), (before.out, after.out)
        assert after.code == 1 or not any(hide in HIDING for hide in hiding.values())
