"""The preview of a policy edit names the entries that start to fail, and the providers that lose their last pin."""

import pytest
from fakes.lock_files import PLANTED
from fakes.repositories import NEW_KEY, OLD, OTHERS, ROTATED, WIDGET, Root, audit_roots, entry, lock_path, pin

from lockwarden.core.review.editing.policy_effects import find_new_failures, list_unpinned
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.tui.state.files import iter_reviews

OLD_PIN, NEW_PIN = pin(OLD.key.fingerprint), pin(NEW_KEY.fingerprint)
DENIAL = f'deny {{\n  providers = ["acme/widget"]\n  versions = "{WIDGET.version}"\n  reason = "broken"\n}}\n'.encode()


def list_failing(roots, edited):
    reviews = iter_reviews(audit_roots(roots))
    return {path for path, _ in find_new_failures(reviews, parse_generated_policy(edited))}


def test_denial_names_the_roots_of_its_version_even_if_they_already_fail():
    roots = {"a": Root(entry(WIDGET)), "b": Root(entry(WIDGET, PLANTED)), "c": Root(entry(OLD, PLANTED))}

    assert list_failing(roots, DENIAL) == {str(lock_path("a")), str(lock_path("b"))}


def test_removed_pin_fails_only_the_releases_of_its_key():
    roots = {name: Root(entry(item), policy=OLD_PIN + NEW_PIN) for name, item in (("a", OLD), ("b", ROTATED))}

    assert list_failing(roots, NEW_PIN) == {str(lock_path("a"))}
    assert list_failing(roots, b"") == set()


@pytest.mark.parametrize(
    ("locked", "policy", "unpinned"),
    [
        (WIDGET, OLD_PIN, [str(WIDGET.address)]),
        (WIDGET, OLD_PIN + NEW_PIN, []),
        (WIDGET, OLD_PIN + NEW_PIN.replace(b"widget", b"*"), []),
        (OTHERS[0], OLD_PIN, [str(WIDGET.address)]),
        (OTHERS[0], OLD_PIN + NEW_PIN, []),
        (OTHERS[0], OLD_PIN.replace(b"widget", b"*") + NEW_PIN, [str(OTHERS[0].address)]),
    ],
)
def test_last_pin_of_a_provider_is_found(locked, policy, unpinned):
    reviews = iter_reviews(audit_roots({"a": Root(entry(locked), policy=policy)}))

    assert list_unpinned(reviews, parse_generated_policy(policy), OLD.key.fingerprint) == unpinned
