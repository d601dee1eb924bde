"""The sources with which the checkout's rules are evaluated."""

from pathlib import Path

import pytest

from lockwarden.core.commands.check.target_sources import replace_new_sources
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProviderAddress

WIDGET, GADGET = (ProviderAddress.parse(f"registry.terraform.io/acme/{name}") for name in ("widget", "gadget"))
OLD, NEW = "https://old.example.test/", "https://new.example.test/"


def sources(address, setting):
    return f'sources {{\nproviders = ["{address}"]\n{setting}\n}}\n'


def mirror(address, location):
    return sources(address, f'mirrors = ["{location}"]')


def trust(location):
    return f'mirror "{location}" {{\nproviders = ["{WIDGET}"]\ntrusted = true\n}}\n'


def restrict(own, target, *, is_root_edited=True):
    policies = (read_policy(text.encode(), path="policy.hcl", folder=Path()) for text in (own, target))
    return replace_new_sources(*policies, [WIDGET, GADGET], lambda: is_root_edited)


def test_new_mirror_is_replaced_and_a_removed_one_stays_removed():
    policy = restrict(mirror(WIDGET, NEW), mirror(WIDGET, OLD) + mirror(GADGET, OLD))
    assert (policy.list_saved_mirrors(WIDGET), policy.list_saved_mirrors(GADGET)) == ([OLD], [])


def test_mirror_that_the_target_names_for_another_provider_is_new():
    policy = restrict(mirror(WIDGET, OLD) + mirror(GADGET, OLD), mirror(WIDGET, OLD))
    assert (policy.list_saved_mirrors(WIDGET), policy.list_saved_mirrors(GADGET)) == ([OLD], [])


@pytest.mark.parametrize(
    ("is_at_target", "is_root_edited", "expected"), [(False, True, False), (False, False, True), (True, True, True)]
)
def test_new_origin_is_withheld_only_from_an_edited_root(is_at_target, is_root_edited, expected):
    with_origin = sources(WIDGET, "with_origin = true")
    target = with_origin if is_at_target else ""
    for own in (with_origin, with_origin + mirror(GADGET, NEW)):
        policy = restrict(own, target, is_root_edited=is_root_edited)
        assert (policy.adds_origin(WIDGET), policy.adds_origin(GADGET)) == (expected, False)


@pytest.mark.parametrize(
    ("own", "is_trusted"),
    [
        (mirror(WIDGET, NEW) + trust(NEW), True),
        (mirror(WIDGET, NEW), False),
        (mirror(WIDGET, NEW) + mirror(WIDGET, OLD) + trust(NEW), False),
    ],
)
def test_old_mirror_stays_trusted_only_in_place_of_a_trusted_new_one(own, is_trusted):
    policy = restrict(own, mirror(WIDGET, OLD) + trust(OLD))
    assert (OLD in {block.location for block in policy.mirrors_for(WIDGET)}) is is_trusted
