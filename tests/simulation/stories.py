"""Short, fixed sequences of events that CI runs. Paste the story that `make simulate` prints at the end."""

from collections.abc import Sequence
from dataclasses import KW_ONLY, dataclass

from simulation.setups import SetUp
from simulation.steps import Step


@dataclass(frozen=True)
class Story:
    name: str
    _: KW_ONLY
    promise: int
    """The promise that the story is meant to test. The judge tests all of them."""
    setup: SetUp
    steps: Sequence[Step]
    known_failure: str = ""
    """The cause in `expected.py`, if the last step still breaks the promise."""


_STORIES = (
    # 1. It installs.
    Story(
        "the mirror lacks the new version",
        promise=1,
        setup=SetUp(source="network mirror and origin", policy="starter policy"),
        steps=[Step("mirror lags"), Step("bump from the origin")],
    ),
    Story(
        "a root moves without its lock file",
        promise=1,
        setup=SetUp(client="tofu", layout="Terragrunt units"),
        steps=[
            Step("root moved without its lock file"),
            Step("lock file deleted"),
            Step("root deleted without its lock file"),
        ],
    ),
    Story(
        "a module bump needs a newer provider",
        promise=1,
        setup=SetUp(layout="remote module"),
        steps=[Step("module bump", needs_new_provider=True)],
    ),
    Story(
        "an upgrade moves a pin",
        promise=1,
        setup=SetUp(),
        steps=[Step("bump by constraint"), Step("release"), Step("bump by editing constraints")],
    ),
    # 2. It is the publisher's.
    Story(
        "a pin rejects the attacker's key",
        promise=2,
        setup=SetUp(policy="starter policy"),
        steps=[Step("registry swaps the key"), Step("bump by init -upgrade", is_merged=False), Step("new namespace")],
    ),
    Story(
        "a new signer needs a pin",
        promise=2,
        setup=SetUp(),
        steps=[
            Step("rotated key"),
            Step("bump by init -upgrade"),
            Step("root added with another signer"),
        ],
    ),
    Story(
        "only a merged approval admits a mirror's build",
        promise=2,
        setup=SetUp(source="directory and origin", policy="starter policy"),
        steps=[
            Step("planted hash with its own approval", is_merged=False),
            Step("mirror's own build approved"),
            Step("mirror swaps a package"),
            Step("bump by init -upgrade", is_merged=False),
        ],
    ),
    # 3. A denial holds.
    Story(
        "a ban repeats the one that a hint advised",
        promise=3,
        setup=SetUp(),
        steps=[Step("root added with its lock file"), Step("promotion", is_replaced=True), Step("ban")],
    ),
    Story(
        "a ban stops an upgrade and a new root",
        promise=3,
        setup=SetUp(),
        steps=[
            Step("ban", kept_age=1),
            Step("bump by init -upgrade"),
            Step("root added without its lock file"),
            Step("root added in envs/test"),
        ],
    ),
    Story(
        "a nested policy hides a ban",
        promise=3,
        setup=SetUp(policy="nested policies"),
        steps=[Step("ban"), Step("root moved with its lock file", under="prod")],
    ),
    Story(
        "a ban covers a provider that only an unread module requires",
        promise=3,
        setup=SetUp(layout="remote module"),
        steps=[Step("root copied without its lock file", root="prod/web"), Step("ban", denies="provider")],
    ),
    # 4. There is a way out.
    Story(
        "main already has the pin",
        promise=4,
        setup=SetUp(policy="starter policy"),
        steps=[Step("rotated key"), Step("pin"), Step("bump by fix", branch="falls behind")],
    ),
    Story(
        "two upgrades conflict",
        promise=4,
        setup=SetUp(source="directory", git="no remote"),
        steps=[
            Step("bump by init -upgrade"),
            Step("major release"),
            Step("bump by init -upgrade", branch="is rebased"),
        ],
    ),
    Story(
        "releases break and the registry is down",
        promise=4,
        setup=SetUp(layout="shared module"),
        steps=[
            Step("release signed again"),
            Step("release deleted"),
            Step("release republished", age=1),
            Step("outage"),
            Step("bump by constraint"),
        ],
    ),
    Story(
        "Git ignores a required lock file",
        promise=4,
        setup=SetUp(policy="lock files required"),
        steps=[Step("lock files ignored"), Step("root copied with its lock file")],
    ),
    # 5. One answer.
    Story(
        "a merged pin rejects roots that a constraint already fails",
        promise=5,
        setup=SetUp(layout="shared module"),
        steps=[
            Step("bump by fix"),
            Step("root added with its lock file"),
            Step("rotated key"),
            Step("bump by constraint"),
        ],
    ),
    Story(
        "the hook verifies only the changed entry",
        promise=5,
        setup=SetUp(registries="private registry", policy="starter policy"),
        steps=[
            Step("bump from the origin", root="prod/web"),
            Step("planted hash", opens_tui="in one root", is_merged=False),
            Step("partly staged lock file", opens_tui="before git add"),
            Step("partly staged policy", opens_tui="before git add"),
        ],
    ),
    Story(
        "develop denies the version that main locks",
        promise=5,
        setup=SetUp(git="develop ahead of main"),
        steps=[Step("ban"), Step("bump by init -upgrade"), Step("version restored from origin/main")],
    ),
    Story(
        "a fork merges a key rotation",
        promise=5,
        setup=SetUp(policy="starter policy", git="fork of upstream"),
        steps=[
            Step("origin/main catches up"),
            Step("rotated key"),
            Step("bump by fix"),
            Step("root copied without its lock file", branch="merges main", behind=2),
        ],
    ),
    Story(
        "a branch merges a new pin and upgrades",
        promise=5,
        setup=SetUp(policy="starter policy"),
        steps=[Step("rotated key"), Step("pin"), Step("bump from the origin", branch="merges main first", push=True)],
    ),
    Story(
        "a commit leaves the lock file out",
        promise=5,
        setup=SetUp(policy="lock files required"),
        steps=[
            Step("root added with its lock file", commit="a staged part"),
            Step("root copied with its lock file", commit="git commit PATH"),
        ],
    ),
    Story(
        "a commit follows the deletion of the last lock file",
        promise=5,
        setup=SetUp(),
        steps=[Step("root deleted with its lock file"), Step("lock file deleted", opens_tui="before git add")],
    ),
    Story(
        "a merge edits a root that has moved without its lock file",
        promise=5,
        setup=SetUp(),
        steps=[
            Step("pin"),
            Step("bump by constraint"),
            Step("root moved without its lock file", branch="merges main"),
        ],
    ),
    # 6. Writes stay home.
    Story(
        "fix stays out of an ignored clone",
        promise=6,
        setup=SetUp(layout="ignored clone"),
        steps=[Step("bump by upgrade")],
    ),
    Story(
        "a second fix changes nothing",
        promise=6,
        setup=SetUp(source="network mirror", layout="top is a root"),
        steps=[Step("release"), Step("bump by upgrade", is_bot=True), Step("revert")],
    ),
    # 7. An honest change is left alone.
    Story(
        "an upgrade and a copy raise no alarm",
        promise=7,
        setup=SetUp(),
        steps=[
            Step("bump from the origin"),
            Step("root copied with its lock file", root="prod/web"),
            Step("root deleted with its lock file"),
        ],
    ),
    Story(
        "a new root is not the successor of a deleted one",
        promise=7,
        setup=SetUp(),
        steps=[Step("root replaced by an unrelated one", lacks_lock_file=True)],
    ),
    # 8. A write does no harm.
    Story(
        "lock adds a platform, but not a republished package",
        promise=8,
        setup=SetUp(),
        steps=[Step("lock", platform="windows_amd64"), Step("release republished", age=1), Step("lock", is_bot=True)],
    ),
    Story(
        "a promotion does not lock a republished package",
        promise=8,
        setup=SetUp(),
        steps=[Step("bump by init -upgrade and lock"), Step("promotion", is_replaced=True, is_bot=True)],
    ),
    Story(
        "lock does not add a mirror's swapped package",
        promise=8,
        setup=SetUp(source="network mirror"),
        steps=[Step("mirror swaps a package", versions=3), Step("lock")],
    ),
)
STORIES = {story.name: story for story in _STORIES}
