"""Check the hints that state a fact and name no command. Acting on a false one could succeed, and hide the fault."""

from simulation.files import APPROVALS, parse_version
from simulation.judge import find_bans
from simulation.team import BrokenPromiseError, Team


def judge_missing_version(team: Team, address: str, requested: str, latest: str) -> None:
    available = team.outside.list_versions(address)
    is_published = requested in available
    if team.setup.has_mirror:
        available = team.outside.list_mirrored(address)
    # If only the mirror lacks the version, the hint must say how to fill the mirror.
    if is_published or requested in available:
        raise BrokenPromiseError(4, "a hint doubts a version that exists", requested)

    # The hint may skip a denied release, which `upgrade` would refuse.
    tree = team.read()
    newer = [version for version in available if parse_version(version) > parse_version(latest)]
    skips_allowed_version = any(not find_bans(team, tree, tree.policies, address, version) for version in newer)
    if latest not in available or skips_allowed_version:
        raise BrokenPromiseError(4, "a hint names the wrong latest version", latest)


def judge_package_mismatch(team: Team, address: str, version: str, platform: str) -> None:
    package = f"{address} {version} ({platform})"
    mirrored = team.outside.read_mirrored(address, version, platform)
    if mirrored is None or mirrored.h1 == team.outside.published[address, version].release.packages[platform].h1:
        raise BrokenPromiseError(4, "a hint asks about a package that does not differ", package)

    # If the approval exists, the hint must say to merge the approval or to update the branch.
    if any(mirrored.h1 in tree.files.get(APPROVALS, "") for tree in (team.read(), team.main)):
        raise BrokenPromiseError(4, "a hint asks about a package that is already approved", package)
