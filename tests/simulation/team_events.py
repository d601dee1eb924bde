"""The changes that the team proposes. An event that runs Lockwarden returns that run, for its hints."""

import shutil
from functools import partial
from random import Random

from builders.versioned_releases import LOCK_FILE

from simulation.adoption import FORK, GADGET, WIDGET, release, write_root
from simulation.engineer import run_command
from simulation.files import POLICY, REQUIREMENT, join
from simulation.judge import list_usable_versions
from simulation.outside import ATTACKER
from simulation.setups import THIS_PLATFORM
from simulation.steps import choose, event, require
from simulation.team import Run, Team

change = partial(event, is_change=True)


def _choose_widget_root(team: Team, rng: Random) -> str:
    tree = team.read()
    return choose(rng, [root for root in tree.roots if team.setup.qualify(WIDGET) in tree.read_entries(root)])


def _choose_movable_root(team: Team, rng: Random) -> str:
    return choose(rng, [root for root in team.read().roots if root != "."])


def _choose_new_path(rng: Random) -> str:
    return f"{rng.choice(('dev', 'prod'))}/root{rng.randrange(10**6)}"


def _replace_requirement(team: Team, root: str, source: str, constraint: str) -> None:
    tree = team.read()
    for path in tree.list_configuration(root):
        for match in REQUIREMENT.finditer(tree.files[path]):
            if match[1] == WIDGET:
                team.write(path, tree.files[path].replace(match[0], f'source = "{source}", version = "{constraint}"'))


def _run_init(team: Team, root: str) -> None:
    lock_file = team.client.upgrade(team.read(), root)
    require(lock_file)
    team.write(join(root, LOCK_FILE), lock_file)


@change("bump by constraint", weight=4)
def raise_constraint(team: Team, rng: Random) -> None:
    version = team.outside.list_versions(team.setup.qualify(WIDGET))[-1]
    constraint = rng.choice((version, f">= {version}", f"~> {version.rpartition('.')[0]}"))
    _replace_requirement(team, _choose_widget_root(team, rng), WIDGET, constraint)


@change("bump by fix", weight=4)
def upgrade_with_fix(team: Team, rng: Random) -> Run:
    paths = rng.choice(([_choose_widget_root(team, rng)], team.all_roots))
    is_bot = rng.random() < 0.5
    return run_command(team, ["fix", "--upgrade", WIDGET, *team.options, *paths], has_cache=not is_bot)


@change("bump by init -upgrade", weight=4)
def upgrade_with_init(team: Team, rng: Random) -> None:
    _run_init(team, _choose_widget_root(team, rng))


def add_root(team: Team, rng: Random, *, with_lock_file: bool) -> None:
    root = _choose_new_path(rng)
    version = rng.choice(team.outside.list_versions(team.setup.qualify(WIDGET)))
    constraints = {WIDGET: rng.choice((">= 1.0.0", version))}
    if rng.random() < 0.3:
        constraints[GADGET] = ">= 1.0.0"
    write_root(team, root, constraints)
    if with_lock_file:
        _run_init(team, root)


def copy_root(team: Team, rng: Random, *, with_lock_file: bool) -> None:
    tree, old, new = team.read(), _choose_movable_root(team, rng), _choose_new_path(rng)
    own_file = tree.list_configuration(old)[0]
    text = tree.files[own_file].replace(tree.read_state(old), f"{new.rpartition('/')[2]}.tfstate")
    team.write(own_file.replace(old, new), text)
    if with_lock_file:
        require(tree.has_lock_file(old))
        shutil.copy(team.top / old / LOCK_FILE, team.top / new)


def move_root(team: Team, rng: Random, *, with_lock_file: bool) -> None:
    tree, old, new = team.read(), _choose_movable_root(team, rng), _choose_new_path(rng)
    require(tree.has_lock_file(old))
    (team.top / new).mkdir(parents=True)
    team.git("mv", tree.list_configuration(old)[0], new)
    if with_lock_file:
        team.git("mv", join(old, LOCK_FILE), new)


def delete_root(team: Team, rng: Random, *, with_lock_file: bool) -> None:
    tree, root = team.read(), _choose_movable_root(team, rng)
    # Keep a lock file, also after the merge. A check that finds none exits 2.
    require(any(tree.has_lock_file(other) and team.main.has_lock_file(other) for other in tree.roots if other != root))
    team.git("rm", "-r", root if with_lock_file else tree.list_configuration(root)[0])


for verb, apply in {"added": add_root, "copied": copy_root, "moved": move_root, "deleted": delete_root}.items():
    change(f"root {verb} with its lock file")(partial(apply, with_lock_file=True))
    change(f"root {verb} without its lock file")(partial(apply, with_lock_file=False))


@change("lock file deleted")
def delete_lock_file(team: Team, rng: Random) -> None:
    team.git("rm", join(_choose_widget_root(team, rng), LOCK_FILE))


@change("new namespace")
def switch_to_fork(team: Team, rng: Random) -> None:
    before = team.read()
    release(team, FORK, "1.0.0")
    _replace_requirement(team, _choose_widget_root(team, rng), FORK, ">= 1.0.0")
    for root in team.read().list_touched_roots(before):
        _run_init(team, root)


@change("ban", weight=3)
def add_ban(team: Team, rng: Random) -> None:
    """Deny a version, a retired key or a provider. The team keeps one usable release of its main provider."""
    require(not team.is_attacked)
    address = team.setup.qualify(WIDGET)
    kept = choose(rng, list_usable_versions(team, address)[-2:])
    versions = [version for version in team.outside.list_versions(address) if version != kept]
    bans = [f'providers = ["{address}"]\n  versions = "{version}"' for version in versions[-3:]]
    bans.append(f'providers = ["{team.setup.qualify(GADGET)}"]')
    if team.setup.queries_origin:
        retired = team.outside.list_fingerprints("acme")[:-1]
        kept_signer = team.outside.published[address, kept].signer.fingerprint
        bans += [f'signing_key = "{key}"' for key in retired if key != kept_signer]
    team.append(
        rng.choice([POLICY, *team.read().policies]), f'deny {{\n  {rng.choice(bans)}\n  reason = "Advisory"\n}}\n'
    )


@change("pin", weight=2, impossible_with=("network mirror", "directory"))
def pin_keys(team: Team, rng: Random) -> None:
    tree, address = team.read(), team.setup.qualify(WIDGET)
    policy = rng.choice(tree.policies or [POLICY])
    pinned = {block.label for block in tree.read_blocks(policy, "signing_key", address)}
    for key in team.outside.list_fingerprints("acme"):
        if key not in pinned:
            team.append(policy, f'signing_key "{key}" {{\n  providers = ["{address}"]\n}}\n')


@change("revert", weight=2)
def revert_last_change(team: Team, rng: Random) -> None:
    require(int(team.git("rev-list", "--count", "HEAD")) > 1)
    team.git("revert", "--no-commit", "HEAD")
    team.git("revert", "--quit")


@change("planted hash", weight=2, is_honest=False)
def plant_hash(team: Team, rng: Random) -> None:
    tree, root = team.read(), _choose_widget_root(team, rng)
    entry = tree.read_entries(root)[team.setup.qualify(WIDGET)]
    planted = rng.choice(team.outside.build(entry.address, entry.version, ATTACKER)[THIS_PLATFORM].hashes)
    require(planted not in entry.hashes)
    line = f'    "{entry.hashes[-1]}",\n'
    path = join(root, LOCK_FILE)
    team.write(path, tree.files[path].replace(line, f'{line}    "{planted}",\n'))


@change("partly staged lock file")
def stage_planted_hash(team: Team, rng: Random) -> None:
    """Stage a planted hash, and take it out of the working tree only."""
    before = team.read()
    plant_hash(team, rng)
    for path in team.stage():
        team.write(path, before.files[path] + "\n")


@change("partly staged policy", impossible_with=("no policy",))
def stage_empty_policy(team: Team, rng: Random) -> None:
    tree = team.read()
    require(tree.policies)
    path = rng.choice(tree.policies)
    team.write(path, "")
    team.stage()
    team.write(path, tree.files[path] + "# Reviewed.\n")
