"""The manual's shell recipes that gate or verify something, and the blocks that need no such test."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from end_to_end.support.ci.recipe_machine import Machine

Action = Callable[[Machine], None]

ATLANTIS = GIT_HOOK = SAVED_FILE = "sh"
GITHUB = "bash -e"
GITLAB = "bash -eo pipefail"
JENKINS = "sh -xe"
TERMINAL = "bash"
SCRIPT = "sh -e"
"""A team's own script, which goes on after the recipe."""
PASTED = (TERMINAL, SCRIPT)


class Recipe(NamedTuple):
    page: str
    words: str
    """Only this block of the page contains them."""
    shells: tuple[str, ...]
    faults: Mapping[Action, str]
    """What can go wrong, and the text that names that cause in the output."""
    prepare: Action | None = None
    success: str = "Passed: "
    """A text that shows that the honest run did its work."""


REGISTRY = {Machine.stop_registry: "403"}
NO_BASE = {Machine.make_clone_shallow: "origin/main"}
FETCH = {Machine.break_fetch: "missing.git"}
CLONE = {Machine.break_clone: "does not exist"}
RELEASE = {
    Machine.replace_release: "Could not verify signature",
    Machine.delete_release_signature: "read signature file",
    Machine.replace_wheel: "FAILED",
}

RECIPES = {
    "pull request": Recipe("ci.md", "--report sarif:", PASTED, NO_BASE | REGISTRY),
    "GitLab": Recipe("ci.md", "$CI_PROJECT_DIR", (GITLAB,), CLONE | FETCH | REGISTRY),
    "Jenkins": Recipe("ci.md", "$CHANGE_TARGET", (JENKINS,), FETCH | REGISTRY),
    "Atlantis": Recipe("ci.md", "$BASE_BRANCH_NAME", (ATLANTIS,), NO_BASE | REGISTRY, Machine.enter_root),
    "plain hook": Recipe("hooks.md", "#!/bin/sh", (GIT_HOOK,), REGISTRY, Machine.stage_change, "acme/widget 1.1.0"),
    "token": Recipe("credentials.md", "export TF_TOKEN", PASTED, REGISTRY),
    "Docker": Recipe("install.md", "/work:ro", PASTED, REGISTRY),
    "bot's branch": Recipe("renovate.md", "lockwarden fix --recursive", PASTED, NO_BASE | REGISTRY),
    "installation in a workflow": Recipe("renovate.md", "$GITHUB_PATH", (GITHUB,), CLONE, success=""),
    "daily bundle": Recipe("incidents.md", "lockwarden bundle", (GITHUB,), REGISTRY, success="exit code 0"),
    "organisation": Recipe(
        "organisations.md",
        "git clone",
        (SAVED_FILE,),
        {Machine.break_clone_after_earlier_audit: "Cannot be read"} | REGISTRY,
        Machine.list_repositories,
    ),
    "air gap": Recipe(
        "air-gap.md",
        "--source ../providers",
        PASTED,
        {Machine.forge_bundle_signature: "signers"},
        Machine.carry_bundle,
    ),
    "release": Recipe("releasing.md", "ssh-keygen -Y verify", PASTED, RELEASE, Machine.download_release, ".whl: OK"),
    "pinned installation": Recipe(
        "install.md",
        "pip check",
        PASTED,
        {Machine.stop_package_index: "No matching distribution"},
        Machine.install_for_real,
        "Successfully installed lockwarden",
    ),
}

EXCUSED = {
    "The commands are alternatives, and the reader runs one of them.": [
        ("README.md", "make demo"),
        ("conflicts.md", "resolve --take ours"),
        ("organisations.md", "repositories.txt --clones"),
        ("package-contents.md", "--format cyclonedx"),
        ("platforms.md", "--dry-run --diff"),
        ("registries.md", "--step apply"),
        ("registries.md", "--scheduler"),
        ("registries.md", "--sample"),
        ("terragrunt.md", "upgrade --all"),
        ("tour.md", "demo keys"),
        ("untrusted-changes.md", "lockwarden --base refs"),
    ],
    "The reader types each command, and reads its output before the next one.": [
        ("CONTRIBUTING.md", "make docs"),
        ("adopt.md", "check\nlockwarden fix"),
        ("adopt.md", "git add --all"),
        ("air-gap.md", "fill-mirror --output ../providers\nlockwarden bundle"),
        ("changes.md", "git -C shared"),
        ("changes.md", "git merge --no-commit"),
        ("changes.md", "check network --base"),
        ("opentofu.md", "Move to OpenTofu"),
        ("requirements.md", "lockwarden fix envs/dev"),
        ("troubleshooting.md", "explain disowned"),
    ],
    "The commands only write, and verify nothing.": [
        ("mirrors.md", "lockwarden approve acme/widget"),
        ("opentofu.md", "state replace-provider"),
        ("signatures.md", "git add .lockwarden"),
    ],
    "test_scheduled_upgrade.py runs the script with failing steps and a stand-in for `gh`.": [
        ("renovate.md", "gh pr create"),
    ],
}
"""The blocks with several commands that have no row, by reason."""
