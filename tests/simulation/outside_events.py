"""What publishers, registries, mirrors and attackers do."""

from dataclasses import replace
from functools import partial

from simulation.adoption import release
from simulation.files import WIDGET, parse_version
from simulation.outside import ATTACKER, MIRROR_HOST, Published
from simulation.repository import ORIGIN_MAIN
from simulation.steps import Choices, event, require
from simulation.team import Team

_WITHOUT_MIRROR = ("origin",)


def _choose_next_version(team: Team, *, is_major: bool = False) -> str:
    major, minor, _ = parse_version(team.outside.list_releases(team.setup.qualify(WIDGET))[-1].release.version)
    if is_major:
        return f"{major + 1}.0.0"
    return f"{major}.{minor + 1}.0"


def _choose_release(team: Team, choices: Choices) -> Published:
    require(not team.is_attacked)
    releases = team.outside.list_releases(team.setup.qualify(WIDGET))
    return choices.pick_recent("age", [published for published in releases if published.verifies])


@event("release", weight=3)
def publish_release(team: Team, choices: Choices) -> None:
    release(team, WIDGET, _choose_next_version(team))


@event("major release")
def publish_major_release(team: Team, choices: Choices) -> None:
    release(team, WIDGET, _choose_next_version(team, is_major=True))


@event("rotated key", weight=2)
def rotate_key(team: Team, choices: Choices) -> None:
    team.outside.rotate_key("acme")
    publish_release(team, choices)


@event("release signed again")
def sign_again(team: Team, choices: Choices) -> None:
    published = _choose_release(team, choices)
    if published.signer == team.outside.get_key("acme"):
        team.outside.rotate_key("acme")
    team.outside.sign(published.release, "acme")


@event("release deleted")
def delete_release(team: Team, choices: Choices) -> None:
    """The registry may still list it. The publisher follows it with a healthy release."""
    published = _choose_release(team, choices)
    team.outside.store(replace(published, has_files=False, is_listed=choices.flip("is_listed")))
    publish_release(team, choices)


@event("release republished")
def republish_release(team: Team, choices: Choices) -> None:
    _republish(team, choices, _choose_release(team, choices).release.version)


def _republish(team: Team, choices: Choices, version: str) -> None:
    address = team.setup.qualify(WIDGET)
    team.outside.publish(address, version, builder=f"publisher's build {len(team.outside.published)}")
    team.outside.republished.add((address, version))
    publish_release(team, choices)


def replace_packages(team: Team, choices: Choices, version: str) -> None:
    """Replace a release's packages at the source that the team installs from."""
    if team.setup.has_mirror:
        _swap(team, version)
    else:
        _republish(team, choices, version)


@event("outage")
def start_outage(team: Team, choices: Choices) -> None:
    hosts = [team.setup.registry]
    if team.setup.has_network_mirror:
        hosts.append(MIRROR_HOST)
    team.outside.hosts_down.add(choices.pick("host", hosts))
    team.recoveries.append(team.outside.hosts_down.clear)


@event("mirror lags", weight=2, impossible_with=_WITHOUT_MIRROR)
def publish_without_mirror(team: Team, choices: Choices) -> None:
    team.outside.publish(team.setup.qualify(WIDGET), _choose_next_version(team))


@event("mirror swaps a package", impossible_with=_WITHOUT_MIRROR)
def swap_mirrored_package(team: Team, choices: Choices) -> None:
    for version in team.outside.list_mirrored(team.setup.qualify(WIDGET))[-choices.pick("versions", (1, 2, 3)) :]:
        _swap(team, version)


def _swap(team: Team, version: str) -> None:
    outside, address = team.outside, team.setup.qualify(WIDGET)
    outside.copy_to_mirror(address, version, outside.build(address, version, ATTACKER))
    team.recoveries.append(partial(outside.copy_to_mirror, address, version))
    team.is_attacked = True


@event("registry swaps the key")
def swap_key(team: Team, choices: Choices) -> None:
    """The registry adds the attacker's release, and serves only the attacker's key for the publisher's."""
    require(not team.is_attacked)
    outside, address, version = team.outside, team.setup.qualify(WIDGET), _choose_next_version(team)
    for published in outside.list_releases(address):
        outside.store(replace(published, release=replace(published.release, offered=(outside.get_key(ATTACKER),))))
        team.recoveries.append(partial(outside.store, published))
    outside.publish(address, version, builder=ATTACKER)
    team.recoveries.append(partial(outside.store, replace(outside.published[address, version], is_listed=False)))
    team.recoveries.append(partial(publish_release, team, choices))
    team.is_attacked = True


@event("origin/main catches up", impossible_with=("origin/main", "no remote"))
def update_origin_main(team: Team, choices: Choices) -> None:
    """The fork is synchronized, or `develop` is released."""
    team.git("update-ref", ORIGIN_MAIN, team.repository.main)
