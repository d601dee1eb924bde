"""The changes that the team proposes. An event that runs Lockwarden returns that run, for its hints."""

import shutil
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

from builders.versioned_releases import LOCK_FILE

from lockwarden.demo.lockfile import LockEntry, render_demo_lock_file
from lockwarden.demo.packages import DemoPackage
from simulation.adoption import release, write_root
from simulation.engineer import run_command
from simulation.files import (
    APPROVALS,
    FORK,
    GADGET,
    POLICY,
    REMOTE_CALL,
    REQUIREMENT,
    WIDGET,
    allows,
    join,
    parse_version,
)
from simulation.judge import list_usable_versions
from simulation.outside import ATTACKER
from simulation.outside_events import replace_packages, rotate_key
from simulation.reports import Run
from simulation.repository import ORIGIN_MAIN
from simulation.setups import CHOICES, PUBLISHED_PLATFORMS, TEAM_PLATFORMS, THIS_PLATFORM
from simulation.steps import Choices, event, require
from simulation.team import Team

change = partial(event, is_change=True)
IGNORE_RULE = ".terraform*\n"
_ROOT_NAMES = ("api", "db", "dns", "cdn", "iam", "vpc", "logs", "jobs", "mail", "auth", "queue", "cache")
_WITHOUT_MIRROR_AND_ORIGIN = ("origin", "network mirror", "directory")


def _choose_widget_root(team: Team, choices: Choices) -> str:
    tree, address = team.read(), team.setup.qualify(WIDGET)
    return choices.pick("root", [root for root in tree.roots if address in tree.read_entries(root)])


def _choose_movable_root(team: Team, choices: Choices, name: str = "root") -> str:
    return choices.pick(name, [root for root in team.read().roots if root != "."])


def _choose_new_path(team: Team, choices: Choices) -> str:
    name = choices.pick("name", [name for name in _ROOT_NAMES if name not in team.root_names])
    team.root_names.add(name)
    return f"{choices.pick('under', ('dev', 'prod'))}/{name}"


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


def _replace_entry(team: Team, root: str, entry: LockEntry) -> None:
    entries = team.read().read_entries(root) | {entry.address: entry}
    team.write(join(root, LOCK_FILE), render_demo_lock_file(entries.values(), command=team.setup.client))


# Upgrades


@change("bump by constraint", weight=4)
def raise_constraint(team: Team, choices: Choices) -> None:
    version = team.outside.list_versions(team.setup.qualify(WIDGET))[-1]
    constraints = {"=": version, ">=": f">= {version}", "~>": f"~> {version.rpartition('.')[0]}"}
    constraint = constraints[choices.pick("operator", list(constraints))]
    _replace_requirement(team, _choose_widget_root(team, choices), WIDGET, constraint)


@change("bump by upgrade", weight=3)
def upgrade_one_provider(team: Team, choices: Choices) -> Run:
    return _run_upgrade(team, choices, "upgrade")


@change("bump by editing constraints", weight=3)
def upgrade_pinned_roots(team: Team, choices: Choices) -> Run:
    level = choices.pick("level", ("minor", "patch", "major"))
    return _run_upgrade(team, choices, "upgrade", "--edit-constraints", "--level", level)


@change("bump by fix", weight=2)
def upgrade_with_fix(team: Team, choices: Choices) -> Run:
    return _run_upgrade(team, choices, "fix", "--upgrade")


def _run_upgrade(team: Team, choices: Choices, *command: str) -> Run:
    require(team.read().list_locked_versions(team.setup.qualify(WIDGET)))
    paths = team.all_roots
    if choices.flip("in_one_root"):
        paths = [_choose_widget_root(team, choices)]
    return run_command(team, [*command, WIDGET, *team.options, *paths], has_cache=not choices.flip("is_bot"))


@change("lock", weight=6)
def lock_platform(team: Team, choices: Choices) -> Run:
    platform = choices.pick("platform", PUBLISHED_PLATFORMS)
    require(platform in TEAM_PLATFORMS or not team.setup.has_mirror)
    arguments = ["lock", "--platform", platform, *team.options, _choose_widget_root(team, choices)]
    return run_command(team, arguments, has_cache=not choices.flip("is_bot"))


@change("bump by init -upgrade and lock", weight=6)
def upgrade_with_init_and_lock(team: Team, choices: Choices) -> Run:
    """`init` records an `h1` only for this machine, so the engineer adds the team's other platforms."""
    root = _choose_widget_root(team, choices)
    _run_init(team, root)
    return _lock_team_platforms(team, choices, root)


def _lock_team_platforms(team: Team, choices: Choices, root: str) -> Run:
    arguments = ["lock", *(f"--platform={platform}" for platform in TEAM_PLATFORMS), *team.options, root]
    return run_command(team, arguments, has_cache=not choices.flip("is_bot"))


@change("promotion", weight=12)
def promote_release(team: Team, choices: Choices) -> Run | None:
    """Move one root to the newest version that another root locks. Its packages may have changed since."""
    tree, address = team.read(), team.setup.qualify(WIDGET)
    entries = {root: entry for root in tree.roots if (entry := tree.read_entries(root).get(address))}
    require(entries)
    version = max((entry.version for entry in entries.values()), key=parse_version)
    behind = [root for root, entry in entries.items() if entry.version != version]
    root = choices.pick("root", [root for root in behind if allows(entries[root].constraints or ">= 0.0.0", version)])
    if choices.flip("is_replaced", odds_against=2):
        require(not team.is_attacked and team.outside.published[address, version].verifies)
        replace_packages(team, choices, version)

    commands = ["upgrade", "lock"]
    if not team.setup.has_mirror and not team.outside.hosts_down and team.outside.published[address, version].verifies:
        commands.append("renovate")
    command = choices.pick("command", commands)
    if command == "renovate":
        _lock_as_renovate(team, root, version, entries[root].constraints)
        return None
    if command == "lock":
        _replace_entry(team, root, replace(entries[root], version=version, hashes=()))
        return _lock_team_platforms(team, choices, root)
    arguments = ["upgrade", f"{WIDGET}={version}", *team.options, root]
    return run_command(team, arguments, has_cache=not choices.flip("is_bot"))


@change("bump by init -upgrade", weight=4)
def upgrade_with_init(team: Team, choices: Choices) -> None:
    _run_init(team, _choose_widget_root(team, choices))


@change("bump from the origin", weight=2, impossible_with=("network mirror", "directory"))
def upgrade_from_origin(team: Team, choices: Choices) -> None:
    """A bot such as Renovate locks the team's platforms, and knows nothing of the mirror."""
    tree, root, address = team.read(), _choose_widget_root(team, choices), team.setup.qualify(WIDGET)
    constraint = tree.read_constraints(root).get(address)
    require(constraint and not team.outside.hosts_down)
    versions = [version for version in team.outside.list_versions(address) if allows(constraint, version)]
    require(versions and team.outside.published[address, versions[-1]].has_files)
    require(versions[-1] != tree.read_entries(root)[address].version)
    _lock_as_renovate(team, root, versions[-1], constraint)


def _lock_as_renovate(team: Team, root: str, version: str, constraint: str) -> None:
    address = team.setup.qualify(WIDGET)
    packages = team.outside.published[address, version].release.packages
    hashes = [package.zh for package in packages.values()] + [packages[platform].h1 for platform in TEAM_PLATFORMS]
    _replace_entry(
        team, root, LockEntry(address=address, version=version, hashes=tuple(hashes), constraints=constraint)
    )


@change("module bump", weight=4, impossible_with=tuple(set(CHOICES["layout"]) - {"remote module"}))
def bump_module(team: Team, choices: Choices) -> None:
    """A bot bumps the remote module, and leaves the lock file alone. A new minor version needs a newer provider."""
    tree = team.read()
    path = choices.pick("file", [path for path, text in tree.files.items() if REMOTE_CALL.search(text)])
    major, minor, patch = parse_version(team.outside.module_versions[-1])
    version = f"{major}.{minor}.{patch + 1}"
    if choices.flip("needs_new_provider"):
        version = f"{major}.{minor + 1}.0"
        release(team, GADGET, version)
    team.outside.module_versions.append(version)
    call = REMOTE_CALL.search(tree.files[path])
    team.write(path, tree.files[path].replace(call[0], call[0].replace(f'"{call[1]}"', f'"{version}"')))


@change("new namespace")
def switch_to_fork(team: Team, choices: Choices) -> None:
    before = team.read()
    release(team, FORK, "1.0.0")
    _replace_requirement(team, _choose_widget_root(team, choices), FORK, ">= 1.0.0")
    for root in team.read().list_touched_roots(before):
        _run_init(team, root)


@change("revert", weight=2)
def revert_last_change(team: Team, choices: Choices) -> None:
    require(team.repository.count_commits("HEAD") > 1 and len(team.git("rev-parse", "HEAD^@").split()) == 1)
    team.git("revert", "--no-commit", "HEAD")
    team.git("revert", "--quit")


@change("version restored from origin/main", weight=3, impossible_with=("origin/main", "no remote"))
def restore_released_version(team: Team, choices: Choices) -> None:
    """The stale branch may lock a release that has since been denied."""
    root = _choose_widget_root(team, choices)
    require(team.git("ls-tree", ORIGIN_MAIN, "--", join(root, LOCK_FILE)))
    team.git("restore", f"--source={ORIGIN_MAIN}", "--", join(root, LOCK_FILE))


# Roots


def _choose_constraints(team: Team, choices: Choices) -> dict[str, str]:
    constraints = {WIDGET: ">= 1.0.0"}
    if choices.flip("is_exact"):
        constraints[WIDGET] = choices.pick_recent("age", team.outside.list_versions(team.setup.qualify(WIDGET)), 5)
    if choices.flip("has_gadget", odds_against=2):
        constraints[GADGET] = ">= 1.0.0"
    return constraints


def add_root(team: Team, choices: Choices, *, with_lock_file: bool) -> None:
    root = _choose_new_path(team, choices)
    write_root(team, root, _choose_constraints(team, choices))
    if with_lock_file:
        _run_init(team, root)


def copy_root(team: Team, choices: Choices, *, with_lock_file: bool) -> None:
    tree, old, new = team.read(), _choose_movable_root(team, choices), _choose_new_path(team, choices)
    own_file = tree.list_configuration(old)[0]
    text = tree.files[own_file].replace(tree.read_state(old), f"{new.rpartition('/')[2]}.tfstate")
    team.write(own_file.replace(old, new), text)
    if with_lock_file:
        require(tree.has_lock_file(old))
        shutil.copy(team.top / old / LOCK_FILE, team.top / new)


def move_root(team: Team, choices: Choices, *, with_lock_file: bool) -> None:
    tree, old, new = team.read(), _choose_movable_root(team, choices), _choose_new_path(team, choices)
    require(tree.has_lock_file(old))
    (team.top / new).mkdir(parents=True)
    team.git("mv", tree.list_configuration(old)[0], new)
    if with_lock_file:
        team.git("mv", join(old, LOCK_FILE), new)
    if with_lock_file and choices.flip("upgrades", odds_against=2):
        _run_init(team, new)


def delete_root(team: Team, choices: Choices, *, with_lock_file: bool) -> None:
    _delete(team, _choose_movable_root(team, choices), with_lock_file=with_lock_file)


def _delete(team: Team, root: str, *, with_lock_file: bool) -> None:
    tree = team.read()
    # Keep a lock file, also after the merge. A check that finds none exits 2.
    require(any(tree.has_lock_file(other) and team.main.has_lock_file(other) for other in tree.roots if other != root))
    if with_lock_file:
        team.git("rm", "-r", root)
    else:
        team.git("rm", tree.list_configuration(root)[0])


for verb, apply in {"added": add_root, "copied": copy_root, "moved": move_root, "deleted": delete_root}.items():
    change(f"root {verb} with its lock file")(partial(apply, with_lock_file=True))
    change(f"root {verb} without its lock file")(partial(apply, with_lock_file=False))


@change("root replaced by an unrelated one", weight=2)
def replace_root(team: Team, choices: Choices) -> None:
    deleted = _choose_movable_root(team, choices, "deleted")
    has_lock_file = not choices.flip("lacks_lock_file", odds_against=3)
    if choices.flip("is_copy"):
        copy_root(team, choices, with_lock_file=has_lock_file)
        # A copy of the deleted root is a move, whatever its state file is called.
        require(choices.made.get("root") != choices.made.get("deleted"))
    else:
        add_root(team, choices, with_lock_file=has_lock_file)
    _delete(team, deleted, with_lock_file=True)


@change("root added with another signer")
def add_root_after_key_rotation(team: Team, choices: Choices) -> None:
    rotate_key(team, choices)
    add_root(team, choices, with_lock_file=True)


# Only a story takes this event. The hint needs another root with the same release, which a seed may lack.
@change("root locked from a damaged plugin cache", weight=0)
def copy_root_with_damaged_cache(team: Team, choices: Choices) -> None:
    before = team.read().roots
    copy_root(team, choices, with_lock_file=True)
    (root,) = set(team.read().roots).difference(before)
    entry = team.read().read_entries(root)[team.setup.qualify(WIDGET)]
    damaged = team.outside.build(entry.address, entry.version, ATTACKER)[THIS_PLATFORM]
    _replace_entry(team, root, replace(entry, hashes=(damaged.h1,)))


@change("root added in envs/test")
def add_test_environment(team: Team, choices: Choices) -> None:
    """It has no backend and no lock file, so it looks like a module's test."""
    require("test" not in team.root_names)
    team.root_names.add("test")
    write_root(team, "envs/test", _choose_constraints(team, choices), has_backend=False)


@change("lock file deleted")
def delete_lock_file(team: Team, choices: Choices) -> None:
    team.git("rm", join(_choose_widget_root(team, choices), LOCK_FILE))


@change("lock files ignored")
def ignore_lock_files(team: Team, choices: Choices) -> None:
    """The rule is meant for `.terraform`. Git still tracks the existing lock files, but adds no new one."""
    require(IGNORE_RULE not in team.read().files.get(".gitignore", ""))
    team.append(".gitignore", IGNORE_RULE)


# Rules


@change("ban", weight=3)
def add_ban(team: Team, choices: Choices) -> None:
    """Deny a version, a retired key or a provider. The team keeps one usable release of its main provider."""
    require(not team.is_attacked)
    address = team.setup.qualify(WIDGET)
    kept = choices.pick_recent("kept_age", list_usable_versions(team, address), 2)
    kept_signer = team.outside.published[address, kept].signer.fingerprint
    retired = [key for key in team.outside.list_fingerprints("acme")[:-1] if key != kept_signer]
    kinds = ["version", "provider"]
    if retired and team.setup.queries_origin:
        kinds.append("key")

    kind = choices.pick("denies", kinds, (3, 1, 2)[: len(kinds)])
    if kind == "version":
        versions = [version for version in team.outside.list_versions(address) if version != kept]
        ban = f'providers = ["{address}"]\n  versions = "{choices.pick_recent("age", versions)}"'
    elif kind == "provider":
        ban = f'providers = ["{team.setup.qualify(GADGET)}"]'
    else:
        ban = f'signing_key = "{choices.pick_recent("age", retired)}"'
    policy = choices.pick("policy", sorted({POLICY, *team.read().policies}))
    team.append(policy, f'deny {{\n  {ban}\n  reason = "Advisory"\n}}\n')


@change("pin", weight=2, impossible_with=("network mirror", "directory"))
def pin_keys(team: Team, choices: Choices) -> None:
    tree, address = team.read(), team.setup.qualify(WIDGET)
    policy = choices.pick("policy", tree.policies or [POLICY])
    pinned = {block.label for block in tree.read_blocks(policy, "signing_key", address)}
    for key in team.outside.list_fingerprints("acme"):
        if key not in pinned:
            team.append(policy, f'signing_key "{key}" {{\n  providers = ["{address}"]\n}}\n')


def _approve(team: Team, entry: LockEntry, package: DemoPackage) -> None:
    """Write the record that the TUI's mirror approval writes."""
    approved_at = datetime.now(UTC) - timedelta(hours=1)
    settings = {
        "version": f'"{entry.version}"',
        "hashes": f'["{package.h1}", "{package.zh}"]',
        "verdict": '"different"',
        "platform": f'"{THIS_PLATFORM}"',
        "by": '"Test <test@example.test>"',
        "at": f'"{approved_at:%Y-%m-%dT%H:%M:%SZ}"',
        "reason": '"Built with the FIPS toolchain"',
    }
    lines = "".join(f"  {name} = {value}\n" for name, value in settings.items())
    team.append(APPROVALS, f'approval "{entry.address}" {{\n{lines}}}\n')


def _serve_from_mirror(team: Team, entry: LockEntry, package: DemoPackage) -> None:
    packages = team.outside.published[entry.address, entry.version].release.packages
    team.outside.copy_to_mirror(entry.address, entry.version, {**packages, THIS_PLATFORM: package})


@change("mirror's own build approved", weight=2, impossible_with=_WITHOUT_MIRROR_AND_ORIGIN)
def approve_own_build(team: Team, choices: Choices) -> None:
    """The engineer commits the approval together with the hashes, and must learn to merge the approval first."""
    tree, address = team.read(), team.setup.qualify(WIDGET)
    entry = tree.read_entries(_choose_widget_root(team, choices))[address]
    package = team.outside.build(address, entry.version, "the team")[THIS_PLATFORM]
    require(not team.is_attacked and package.h1 not in "".join([*tree.files.values(), *team.main.files.values()]))
    _serve_from_mirror(team, entry, package)
    _approve(team, entry, package)
    for root in tree.roots:
        locked = tree.read_entries(root).get(address)
        if locked is not None and locked.version == entry.version:
            _replace_entry(team, root, replace(locked, hashes=(*locked.hashes, package.h1)))


# Attacks and mistakes


@change("planted hash", weight=2, is_honest=False)
def plant_hash(team: Team, choices: Choices) -> None:
    tree, root = team.read(), _choose_widget_root(team, choices)
    entry = tree.read_entries(root)[team.setup.qualify(WIDGET)]
    package = team.outside.build(entry.address, entry.version, ATTACKER)[THIS_PLATFORM]
    planted = getattr(package, choices.pick("scheme", ("h1", "zh")))
    require(planted not in entry.hashes)
    _replace_entry(team, root, replace(entry, hashes=(*entry.hashes, planted)))


@change("planted hash with its own approval", is_honest=False, impossible_with=_WITHOUT_MIRROR_AND_ORIGIN)
def approve_planted_hash(team: Team, choices: Choices) -> None:
    tree, root = team.read(), _choose_widget_root(team, choices)
    entry = tree.read_entries(root)[team.setup.qualify(WIDGET)]
    package = team.outside.build(entry.address, entry.version, ATTACKER)[THIS_PLATFORM]
    require(not team.is_attacked and package.h1 not in entry.hashes)
    served = team.outside.read_mirrored(entry.address, entry.version, THIS_PLATFORM)
    require(served)
    _serve_from_mirror(team, entry, package)
    team.recoveries.append(partial(_serve_from_mirror, team, entry, served))
    _approve(team, entry, package)
    _replace_entry(team, root, replace(entry, hashes=(*entry.hashes, package.h1)))


@change("partly staged lock file")
def stage_planted_hash(team: Team, choices: Choices) -> None:
    """Stage a planted hash, and take it out of the working tree only."""
    before = team.read()
    plant_hash(team, choices)
    team.git("add", "--all")
    for path in team.git("diff", "--staged", "--name-only").splitlines():
        team.write(path, before.files[path] + "\n")


@change("partly staged policy", impossible_with=("no policy",))
def stage_empty_policy(team: Team, choices: Choices) -> None:
    tree = team.read()
    path = choices.pick("policy", tree.policies)
    team.write(path, "")
    team.git("add", "--all")
    team.write(path, tree.files[path] + "# Reviewed.\n")
