"""Stories in which a hint, or the command that it names, must allow for something that happened earlier."""

from simulation.setups import SetUp
from simulation.steps import Step
from simulation.stories import Story

_STORIES = (
    Story(
        "main replaces a root that a bump with a new key affects",
        promise=4,
        setup=SetUp(source="network mirror and origin", policy="starter policy", layout="shared module"),
        steps=[
            Step("root replaced by an unrelated one", is_copy=True, root="prod/web", name="db", under="prod"),
            Step("rotated key"),
            Step("mirror lags"),
            Step("bump by constraint", branch="falls behind"),
        ],
    ),
    Story(
        "one upgrade is enough to leave a deleted release",
        promise=6,
        setup=SetUp(source="directory and origin", registries="private registry", layout="shared module"),
        steps=[
            Step("bump by constraint"),
            Step("release deleted", is_listed=True),
            Step("rotated key"),
            Step("root moved with its lock file"),
        ],
    ),
    Story(
        "a branch lacks the approval that main has",
        promise=4,
        setup=SetUp(source="directory and origin"),
        steps=[
            Step("planted hash", is_merged=False),
            Step("mirror's own build approved"),
            Step("bump by editing constraints", branch="is rebased", behind=2, level="patch"),
        ],
    ),
    Story(
        "lock passes once the branch has the approval that main has",
        promise=4,
        setup=SetUp(source="directory and origin"),
        steps=[
            Step("planted hash", is_merged=False),
            Step("mirror's own build approved"),
            Step("lock", branch="is rebased", behind=2),
        ],
    ),
    Story(
        "main deletes the root that a hint names",
        promise=4,
        setup=SetUp(policy="nested policies", layout="shared module"),
        steps=[
            Step("release"),
            Step("rotated key"),
            Step("bump by editing constraints", in_one_root=True),
            Step("root deleted without its lock file", root="prod/web"),
            Step("release"),
            Step("ban", policy="prod/.lockwarden.hcl"),
            Step("bump by constraint", branch="falls behind", behind=2),
        ],
    ),
    Story(
        "a bot promotes a republished release",
        promise=4,
        setup=SetUp(),
        steps=[
            Step("bump by init -upgrade and lock"),
            Step("promotion", is_replaced=True, command="renovate"),
        ],
    ),
    Story(
        "the newest version on a lagging mirror is withdrawn",
        promise=4,
        setup=SetUp(source="network mirror"),
        steps=[
            Step("root added with another signer", under="prod"),
            Step("bump by init -upgrade"),
            Step("mirror lags"),
            Step("promotion", is_replaced=True, opens_tui="in one root"),
            Step("major release"),
            Step("release deleted", age=2),
            Step("bump by init -upgrade and lock", root="prod/web"),
        ],
    ),
    Story(
        "an upgrade meets a build whose approval was never merged",
        promise=4,
        setup=SetUp(source="network mirror and origin"),
        steps=[
            Step("bump by constraint"),
            Step("planted hash", branch="merges main"),
            Step("new namespace"),
            Step("mirror's own build approved", branch="merges main", is_merged=False),
            Step("bump by editing constraints", is_merged=False),
        ],
    ),
    Story(
        "a promotion asks for a version that the registry has deleted",
        promise=4,
        setup=SetUp(),
        steps=[
            Step("bump by init -upgrade"),
            Step("release deleted"),
            Step("promotion"),
        ],
    ),
    Story(
        "a root returns to a mirror's build whose approval was reverted",
        promise=4,
        setup=SetUp(source="directory and origin", policy="starter policy", git="develop ahead of main"),
        steps=[
            Step("bump by upgrade"),
            Step("mirror's own build approved", branch="is rebased"),
            Step("revert"),
            Step("version restored from origin/main"),
        ],
    ),
    Story(
        "a promotion asks for a banned version, and no other is newer",
        promise=4,
        setup=SetUp(policy="nested policies"),
        steps=[
            Step("bump by upgrade", in_one_root=True),
            Step("bump by init -upgrade", root="prod/web"),
            Step("revert"),
            Step("ban", kept_age=1, policy="prod/.lockwarden.hcl"),
            Step("bump by constraint"),
            Step("promotion", is_merged=False),
        ],
    ),
    Story(
        "a new root is locked from a damaged plugin cache",
        promise=4,
        setup=SetUp(),
        steps=[Step("root locked from a damaged plugin cache")],
    ),
)
STORIES = {story.name: story for story in _STORIES}
