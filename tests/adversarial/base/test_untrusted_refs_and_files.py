"""With `--base`, adding configuration files, tags or branches never improves the result."""

from adversarial.attack import BASE_NAMES, CONTENTS, VARIABLES, Attack
from adversarial.scene import BOTH
from builders.thorough import THOROUGH
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

_EXIT_CODE_RANK = {0: 0, 3: 1, 1: 2, 2: 3}
"""Exit codes ranked from best to worst."""
NAMES = (
    ".tofurc",
    ".terraformrc",
    "ci/tofurc",
    ".terraform.d/x.tfrc",
    ".terraform.d/plugins/terraform-credentials-vault",
    ".config/opentofu/tofurc",
    ".config/opentofu/y.tfrc.json",
    ".docker/config.json",
    ".gitconfig",
    "bin/gpg",
    "bin/git",
    "gpg",
    "vendored/x",
    "terraform.d/plugins/x",
)
REFS = ("tags/{}", "heads/{}", "{}", "tags/remotes/{}", "tags/refs/remotes/{}", "heads/refs/heads/{}", "replace/{}")


def test_ambiguous_base_is_rejected_with_full_ref_names(attack: Attack) -> None:
    attack.add_refs(["tags/{}"], "origin/main")
    result = attack.scene.check_main("--base", "origin/main", *BOTH, expected=2)
    main, change = attack.git("rev-parse", "refs/heads/main"), attack.git("rev-parse", "HEAD")
    assert f"refs/tags/origin/main ({change[:12]}), refs/remotes/origin/main ({main[:12]})" in result.err
    assert "such as refs/remotes/origin/main" in result.err
    report = attack.scene.check("--base", "refs/remotes/origin/main", *BOTH, expected=1).report
    (side,) = report["lock_files"][0]["base"]["sides"]
    assert (side["ref"], side["commit"]) == ("refs/remotes/origin/main", main)
    output = attack.scene.run("check", "--base", "main", *BOTH).out
    assert f"main (refs/heads/main, {main[:12]})" in output


@settings(
    max_examples=200 if THOROUGH else 6, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture]
)
@given(
    files=st.dictionaries(st.sampled_from(NAMES), st.sampled_from(sorted(CONTENTS)), max_size=4),
    refs=st.lists(st.sampled_from(REFS), max_size=2, unique=True),
    base=st.sampled_from(BASE_NAMES),
    env_name=st.sampled_from(sorted(VARIABLES)),
    link=st.booleans(),
)
def test_added_files_and_refs_never_improve_result(
    attack: Attack, files: dict[str, str], refs: list[str], base: str, env_name: str, link: bool
) -> None:
    attack.reset()
    before = attack.get_baseline_code(env_name)
    attack.add(files, link=link)
    attack.add_refs(refs, base)
    assert _EXIT_CODE_RANK[attack.get_exit_code(base, env_name)] >= _EXIT_CODE_RANK[before]
    assert before in {1, 2}
