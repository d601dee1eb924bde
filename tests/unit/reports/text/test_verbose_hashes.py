"""The table of `check -v` distinguishes a planted hash from an approved one, and from one with an unpinned key."""

from fakes.lock_files import PLANTED
from fakes.mirrored_roots import beside_origin, render_approval, serve
from fakes.releases import audit, origin, release
from fakes.repositories import AMD, ARM, NEW_KEY, WIDGET, Root, audit_roots, entry, pin
from msgspec.structs import replace

from lockwarden.core.reports.text.hash_table import build_hash_table

OWN = WIDGET.h1(ARM, build="own")
REBUILT = serve(WIDGET, rebuilt=[ARM])


def read_column(name, hashes, mirror=REBUILT, **rules):
    root = Root(entry(WIDGET, OWN, PLANTED), **rules)
    review = audit_roots({"a": root}, (beside_origin(WIDGET, mirror),)).session.review
    headings, *rows = build_hash_table(review, review.providers[0]).table
    cells = {row[headings.index("Hash")]: row[headings.index(name)] for row in rows}
    return [cells[hash_.text] for hash_ in hashes]


def test_unpinned_key_is_named_only_for_its_own_packages():
    signers = read_column("Signed by", [WIDGET.h1(AMD), OWN, PLANTED], policy=pin(NEW_KEY.fingerprint))
    assert signers == [f"via {WIDGET.key.key_id}", "-", "-"]


def test_refused_claim_about_a_signed_archive_names_no_signer():
    claim = replace(dict(REBUILT.observations)[OWN], package_zh=WIDGET.zh(ARM), refused="the bundle is not trusted")
    assert read_column("Signed by", [OWN], replace(REBUILT, observations=((OWN, claim),))) == ["-"]


def test_only_the_approved_hash_reads_approved():
    decisions = read_column("Decision", [OWN, PLANTED, WIDGET.h1(AMD)], approvals=render_approval(WIDGET, ARM))
    assert decisions == ["approved", "undecided", "keep"]


def test_archive_that_was_never_hashed_lends_no_signer_to_a_real_download():
    claim = replace(dict(REBUILT.observations)[OWN], package_zh=WIDGET.manifest, refused="the bundle is not trusted")
    mirror = replace(REBUILT, observations=(*REBUILT.observations, (OWN, claim)))
    assert read_column("Signed by", [OWN], mirror) == ["-"]


def test_signed_zh_of_an_unpinned_key_is_not_called_unverified():
    item = release(str(WIDGET.address), "1.2.0")
    root = Root(entry(item, h1=[AMD]), policy=pin(NEW_KEY.fingerprint))
    review = audit_roots({"a": root}, (audit(item, origin(item, downloaded=[AMD])),)).session.review
    headings, *rows = build_hash_table(review, review.providers[0]).table
    verified = {row[headings.index("Hash")]: row[headings.index("Verified")] for row in rows}
    assert [verified[hash_.text] for hash_ in (item.zh(AMD), item.zh(ARM), item.manifest)] == [
        "yes",
        "not downloaded",
        "n/a",
    ]
