"""The Key tab lists each key once, and shows a rotation with the old key beside the new one."""

import re

import pytest
from fakes.repositories import NEW_KEY, OLD, OTHERS, ROTATED, WIDGET, Root, audit_roots, entry, pin

from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.tui.keys.items import collect_key_items, rank_for_release
from lockwarden.tui.keys.render import render_key_detail, render_key_row
from lockwarden.tui.keys.rotation import render_rotation
from lockwarden.tui.state.files import iter_reviews

OLD_KEY = OLD.key
OLD_DIGITS, NEW_DIGITS = (format_fingerprint(key.fingerprint)[:24] for key in (OLD_KEY, NEW_KEY))


def list_items(**roots):
    return collect_key_items(list(iter_reviews(audit_roots(roots))))


def render(root, key, width=76):
    review = audit_roots({"a": root}).session.review
    return [line.plain for line in render_rotation(review, review.providers[0], key, width)]


def test_key_is_listed_once_with_its_worst_standing_under_any_policy():
    policies = {"pins": pin(NEW_KEY.fingerprint), "silent": b"", "rejects": pin(OLD_KEY.fingerprint)}
    item, unused = list_items(
        **{name: Root(entry(ROTATED), policy=policy) for name, policy in policies.items()}
    ).values()

    assert unused.fingerprint == OLD_KEY.fingerprint
    assert (len(item.scopes), len(item.use.signings), item.is_distrusted) == (3, 1, True)
    marks = [render_key_row(item.use, item.scopes[:count], 76).plain[0] for count in (1, 2, 3)]
    assert marks == ["✓", "·", "✗"]


def test_distrusted_key_comes_first_and_a_release_ranks_its_signer_first():
    files = audit_roots({"a": Root(entry(OTHERS[0]) + entry(ROTATED), policy=pin(OLD_KEY.fingerprint))})
    review = files.session.review
    items = collect_key_items([review])

    assert list(items) == [NEW_KEY.fingerprint, OLD_KEY.fingerprint]
    gauge = review.get_provider(OTHERS[0].address)
    assert min(items, key=lambda name: rank_for_release(items[name], gauge)) == OLD_KEY.fingerprint


@pytest.mark.parametrize(
    "root",
    [Root(entry(ROTATED), entry(OLD)), Root(entry(ROTATED), policy=pin(OLD_KEY.fingerprint))],
    ids=["earlier signer", "pinned key"],
)
def test_rotation_shows_the_old_key_beside_the_new_one(root):
    (line,) = (line for line in render(root, NEW_KEY) if OLD_DIGITS in line)
    assert line.index(OLD_DIGITS) < line.index(NEW_DIGITS)


def test_narrow_rotation_shows_both_fingerprints_in_full():
    lines = render(Root(entry(ROTATED), entry(OLD)), NEW_KEY, width=50)
    digits = "".join("".join(lines).split())

    assert max(map(len, lines)) <= 50
    assert digits.index(OLD_KEY.fingerprint) < digits.index(NEW_KEY.fingerprint)


def test_no_rotation_without_a_replaced_key():
    assert render(Root(entry(WIDGET), entry(OLD)), OLD_KEY) == []
    assert render(Root(entry(ROTATED), policy=pin(NEW_KEY.fingerprint)), NEW_KEY) == []
    assert render(Root(entry(ROTATED), entry(OLD)), OLD_KEY) == []


def test_key_details_count_the_signed_hashes_that_are_locked():
    foreign = re.sub(r"zh:\w{8}", "zh:00000000", entry(OLD))
    for text, is_covered in ((entry(OLD), True), (foreign, False)):
        (item,) = list_items(a=Root(text)).values()
        (count,) = re.findall(r"(\w+) of them locked", render_key_detail(item.use, (), item.scopes, 76).plain)
        assert count.isdigit() is is_covered
