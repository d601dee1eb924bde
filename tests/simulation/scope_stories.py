"""Stories about which entries are verified, and under whose rules. They guard core/review/changes/scope.py.

Both roots start at 1.1.0 of the main provider, and the newest release is 1.2.0.
A ban denies 1.1.0, or 1.2.0 with `kept_age=1`.
"""

from simulation.setups import SetUp
from simulation.steps import Step
from simulation.stories import Story

_STORIES = (
    # Which entries are verified.
    Story(
        "a scheduled check skips nothing",
        promise=1,
        setup=SetUp(),
        steps=[Step("root added without its lock file"), Step("outage"), Step("scheduled check")],
    ),
    Story(
        "a denied entry blocks its own lock file, but not an edit to the rules",
        promise=3,
        setup=SetUp(registries="private registry"),
        steps=[Step("ban"), Step("pin"), Step("bump of the private provider", branch="is rebased", push=True)],
    ),
    Story(
        "a root moves with a deleted release",
        promise=1,
        setup=SetUp(),
        steps=[Step("release deleted", age=1), Step("root moved with its lock file")],
    ),
    Story(
        "the new client's registry lacks a locked provider",
        promise=1,
        setup=SetUp(layout="Terragrunt units"),
        steps=[Step("unit switched to OpenTofu", is_merged=False)],
    ),
    Story(
        "a branch without the token merges an upgrade beside an entry that it denies",
        promise=5,
        setup=SetUp(registries="private registry"),
        steps=[Step("bump of the private provider"), Step("ban", branch="merges main")],
    ),
    Story(
        "an outage does not excuse the author's own entry",
        promise=1,
        setup=SetUp(),
        steps=[Step("outage"), Step("root copied with its lock file")],
    ),
    Story(
        "main denies the release that a branch has locked",
        promise=5,
        setup=SetUp(registries="private registry"),
        steps=[
            Step("bump of the private provider"),
            Step("ban", kept_age=1),
            Step("bump from the origin", branch="merges main", behind=2, root="prod/web"),
        ],
    ),
    Story(
        "a plain check passes an upgrade, and gives way to the recipe while main has a deleted release",
        promise=7,
        setup=SetUp(job="plain check"),
        steps=[Step("bump from the origin"), Step("release deleted", age=1), Step("notes edited")],
    ),
    # Whose rules decide.
    Story(
        "a branch merges a ban and then locks that release",
        promise=5,
        setup=SetUp(),
        steps=[Step("ban", kept_age=1), Step("bump from the origin", branch="merges main first", push=True)],
    ),
    Story(
        "a release meets a ban from either side of a merge",
        promise=5,
        setup=SetUp(),
        steps=[
            Step("bump from the origin"),
            Step("ban", branch="merges main", kept_age=1),
            Step("notes edited", branch="merges main", behind=2),
        ],
    ),
    Story(
        "main lifts a ban and locks that release",
        promise=5,
        setup=SetUp(),
        steps=[
            Step("ban", kept_age=1),
            Step("revert"),
            Step("bump from the origin"),
            Step("notes edited", branch="merges main", behind=2),
        ],
    ),
)
VARIATIONS = (
    Story(
        "a force push during an outage brings no new entry",
        promise=5,
        setup=SetUp(),
        steps=[
            Step("notes edited"),
            Step("outage"),
            Step("root copied with its lock file", branch="is rebased", push=True),
        ],
    ),
    Story(
        "a push denies the release that it has merged",
        promise=5,
        setup=SetUp(),
        steps=[Step("bump from the origin"), Step("ban", branch="merges main first", push=True, kept_age=1)],
    ),
    Story(
        "a push has merged a release that was since deleted",
        promise=5,
        setup=SetUp(),
        steps=[
            Step("bump from the origin"),
            Step("release deleted"),
            Step("notes edited", branch="merges main", push=True),
        ],
    ),
    Story(
        "a fork lifts upstream's ban",
        promise=5,
        setup=SetUp(git="fork of upstream"),
        steps=[Step("bump from the origin"), Step("ban", kept_age=1), Step("revert", push=True)],
    ),
    Story(
        "a conflict is beside an old entry whose key only the branch pins",
        promise=5,
        setup=SetUp(registries="private registry", policy="starter policy"),
        steps=[
            Step("release signed again", age=1),
            Step("bump of the private provider"),
            Step("bump of the private provider", branch="merges main", also_pins=True),
        ],
    ),
    Story(
        "a branch that is behind pushes a new namespace for a unit that main has deleted",
        promise=5,
        setup=SetUp(policy="lock files required", layout="Terragrunt units"),
        steps=[
            Step("root deleted without its lock file", root="prod/web"),
            Step("new namespace", branch="falls behind", push=True, root="prod/web"),
        ],
    ),
)
STORIES = {story.name: story for story in (*_STORIES, *VARIATIONS)}
