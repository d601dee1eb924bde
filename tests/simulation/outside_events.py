"""What publishers, registries, mirrors and attackers do."""

from dataclasses import replace
from functools import partial
from random import Random

from simulation.adoption import WIDGET, release
from simulation.files import parse_version
from simulation.outside import ATTACKER, MIRROR_HOST, Published
from simulation.steps import choose, event, require
from simulation.team import Team

_WITHOUT_MIRROR = ("origin",)


def _choose_next_version(team: Team, *, is_major: bool = False) -> str:
    major, minor, _ = parse_version(team.outside.list_releases(team.setup.qualify(WIDGET))[-1].release.version)
    if is_major:
        return f"{major + 1}.0.0"
    return f"{major}.{minor + 1}.0"


def _choose_release(team: Team, rng: Random) -> Published:
    require(not team.is_attacked)
    releases = team.outside.list_releases(team.setup.qualify(WIDGET))
    return choose(rng, [published for published in releases if published.verifies][-3:])


@event("release", weight=3)
def publish_release(team: Team, rng: Random) -> None:
    release(team, WIDGET, _choose_next_version(team))


@event("major release")
def publish_major_release(team: Team, rng: Random) -> None:
    release(team, WIDGET, _choose_next_version(team, is_major=True))


@event("rotated key", weight=2)
def rotate_key(team: Team, rng: Random) -> None:
    team.outside.rotate_key("acme")
    publish_release(team, rng)


@event("release signed again")
def sign_again(team: Team, rng: Random) -> None:
    published = _choose_release(team, rng)
    if published.signer == team.outside.get_key("acme"):
        team.outside.rotate_key("acme")
    team.outside.sign(published.release, "acme")


@event("release deleted")
def delete_release(team: Team, rng: Random) -> None:
    """The registry may still list it. The publisher follows it with a healthy release."""
    team.outside.store(replace(_choose_release(team, rng), has_files=False, is_listed=rng.random() < 0.5))
    publish_release(team, rng)


@event("release republished")
def republish_release(team: Team, rng: Random) -> None:
    old = _choose_release(team, rng).release
    team.outside.publish(old.address, old.version, builder=f"publisher's build {rng.random()}")
    publish_release(team, rng)


@event("outage")
def start_outage(team: Team, rng: Random) -> None:
    hosts = [team.setup.registry]
    if team.setup.has_network_mirror:
        hosts.append(MIRROR_HOST)
    team.outside.hosts_down.add(rng.choice(hosts))
    team.recoveries.append(team.outside.hosts_down.clear)


@event("mirror lags", weight=2, impossible_with=_WITHOUT_MIRROR)
def publish_without_mirror(team: Team, rng: Random) -> None:
    team.outside.publish(team.setup.qualify(WIDGET), _choose_next_version(team))


@event("mirror swaps a package", impossible_with=_WITHOUT_MIRROR)
def swap_mirrored_package(team: Team, rng: Random) -> None:
    outside, address = team.outside, team.setup.qualify(WIDGET)
    for version in outside.list_mirrored(address)[-rng.randint(1, 3) :]:
        outside.copy_to_mirror(address, version, outside.build(address, version, ATTACKER))
        team.recoveries.append(partial(outside.copy_to_mirror, address, version))
    team.is_attacked = True


@event("registry swaps the key")
def swap_key(team: Team, rng: Random) -> None:
    """The registry adds the attacker's release, and serves only the attacker's key for the publisher's."""
    require(not team.is_attacked)
    outside, address, version = team.outside, team.setup.qualify(WIDGET), _choose_next_version(team)
    for published in outside.list_releases(address):
        outside.store(replace(published, release=replace(published.release, offered=(outside.get_key(ATTACKER),))))
        team.recoveries.append(partial(outside.store, published))
    outside.publish(address, version, builder=ATTACKER)
    team.recoveries.append(partial(outside.store, replace(outside.published[address, version], is_listed=False)))
    team.recoveries.append(partial(publish_release, team, rng))
    team.is_attacked = True
