"""The Key tab starts with the selected release's signer, and never puts another provider's key in its place."""

import pytest
from fakes.releases import FINGERPRINT, MIRROR, absent, audit
from fakes.repositories import (
    AUDITS,
    NEW_KEY,
    OLD,
    OTHERS,
    ROTATED,
    Root,
    audit_roots,
    build_view,
    entry,
    finish_audit,
    open_roots,
    pin,
    select_provider,
)
from fakes.sessions import SETTINGS

from lockwarden.core.authentication.evidence.events import ProviderPartlyAudited
from lockwarden.tui.keys.listing import KeyListingBuilder
from lockwarden.tui.keys.missing_signer import MissingSigner
from lockwarden.tui.render.styles import WAITING
from lockwarden.tui.state.files import apply_events
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.review_state import ReviewState
from lockwarden.tui.state.view import ViewBuilder

GAUGE = OTHERS[0]
BOTH = entry(GAUGE) + entry(ROTATED)
GAUGE_AUDITS = tuple(item for item in AUDITS if item.address == GAUGE.address)


def test_listing_follows_the_selection():
    view, builder = build_view(audit_roots({"a": Root(BOTH)})), KeyListingBuilder()
    for release, own, other in ((GAUGE, FINGERPRINT, NEW_KEY.fingerprint), (ROTATED, NEW_KEY.fingerprint, FINGERPRINT)):
        listing = builder.build(select_provider(view, release.address))
        assert (list(listing.own), list(listing.others)) == ([own], [other])


@pytest.mark.parametrize("case", ["running", "cancelled", "only a mirror", "removed"])
def test_release_without_a_known_signer_gets_no_other_key(case):
    if case == "removed":
        files = audit_roots({"a": Root(entry(GAUGE), BOTH)})
    elif case == "only a mirror":
        files = audit_roots({"a": Root(BOTH)}, (*GAUGE_AUDITS, audit(ROTATED, absent(MIRROR))))
    else:
        files = finish_audit(open_roots({"a": Root(BOTH)}), GAUGE_AUDITS, Phase(case))
    listing = KeyListingBuilder().build(select_provider(build_view(files), ROTATED.address))

    (item,) = listing.own.values()
    assert isinstance(item, MissingSigner)
    assert bool(item.step) == (case == "only a mirror")
    assert (item.indicator == WAITING) == (case == "running")
    assert listing.all_keys
    assert not listing.others


def test_signer_appears_in_an_open_tab_before_the_audit_ends():
    files, views, builder = open_roots({"a": Root(entry(GAUGE))}), ViewBuilder(), KeyListingBuilder()
    assert FINGERPRINT not in builder.build(views.build(files, ReviewState())).own

    files = apply_events(files, SETTINGS, [ProviderPartlyAudited(audit=GAUGE_AUDITS[0])])
    listing = builder.build(views.build(files, ReviewState()))
    assert (list(listing.own), listing.is_early) == ([FINGERPRINT], True)


def test_heading_names_the_provider_if_only_its_keys_are_listed():
    root = Root(BOTH, entry(GAUGE) + entry(OLD), policy=pin(FINGERPRINT))
    view, builder = build_view(audit_roots({"a": root}), show_unchanged=True), KeyListingBuilder()

    with_new_key = builder.build(select_provider(view, ROTATED.address))
    assert (list(with_new_key.others), with_new_key.others_heading) == ([FINGERPRINT], "Other keys for acme/widget")
    assert builder.build(select_provider(view, GAUGE.address)).others_heading == "Other keys in this review"


def test_heading_says_that_a_release_without_a_signer_gets_only_the_unused_pins():
    unused = "AB" * 20
    files = audit_roots({"a": Root(BOTH, policy=pin(unused))}, (*GAUGE_AUDITS, audit(ROTATED, absent(MIRROR))))
    listing = KeyListingBuilder().build(select_provider(build_view(files), ROTATED.address))
    assert (list(listing.others), listing.others_heading) == ([unused], "Unused pins")
