"""The list and the facts describe each root by its own upgrade."""

from fakes.lock_files import PLANTED, block
from fakes.releases import audit, origin
from fakes.repositories import (
    AMD,
    NEW_KEY,
    OLD,
    OLDEST,
    OTHERS,
    ROTATED,
    WIDGET,
    Root,
    audit_roots,
    build_view,
    entry,
    lock_path,
    pin,
)
from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.versions.version_choices import Obstacle, VersionChoice
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.values import Version
from lockwarden.tui.render.facts import Fact, list_facts, render_facts
from lockwarden.tui.render.links import render_link
from lockwarden.tui.render.listing import RowLayout
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.version_picker import render_choice

CHANGELOG = "https://github.com/hashicorp/terraform-provider-aws/releases/tag/v5.82.2"
POLICY = pin(OLD.key.fingerprint) + pin(NEW_KEY.fingerprint)


def read_facts(view):
    return {label: value.plain for label, value, _ in list_facts(view.review, view.entry, view.upgrade)}


def read_list(view, width=78):
    rows = RowLayout(view.overview, width, {}).lay_out(view.listing.rows)
    return ["".join(text for text, _ in line) for _, lines in rows for line in lines]


def test_only_the_root_that_crosses_a_major_version_is_called_major():
    roots = {"down": Root(entry(WIDGET), entry(ROTATED), POLICY), "up": Root(entry(WIDGET), entry(OLD), POLICY)}
    view = build_view(audit_roots(roots))
    facts = {
        name: read_facts(build_view(view.files, replace(view.state, root=lock_path(name), touched=True)))
        for name in roots
    }

    assert "major in 1 of 2" in read_list(view)[0]
    assert facts["down"]["Downgrade"] == "2.0.0 → 1.2.0  major"
    assert facts["up"]["Upgrade"] == "1.1.0 → 1.2.0"
    assert facts["down"]["Signer"].endswith("pinned, a new key since 2.0.0")
    assert facts["up"]["Signer"].endswith("pinned, same as 1.1.0")


def test_hashes_get_a_tick_only_if_the_entry_has_no_problem():
    assert read_facts(build_view(audit_roots({"a": Root(entry(WIDGET))})))["Hashes"].startswith("✓")
    assert "✓" not in read_facts(build_view(audit_roots({"a": Root(entry(WIDGET, PLANTED))})))["Hashes"]
    assert "✓" not in read_facts(build_view(audit_roots({"a": Root(entry(ROTATED), entry(OLD))})))["Hashes"]


def test_hashes_that_can_be_added_are_not_called_verified():
    """The Verified column says "no" for a signed `zh` whose package was not downloaded."""
    root = Root(block(str(WIDGET.address), str(WIDGET.version), [WIDGET.h1(AMD)]))
    view = build_view(audit_roots({"a": root}, (audit(WIDGET, origin(WIDGET, downloaded=[AMD])),)))

    new_rows = [row for row in view.provider.rows if not row.locked]
    assert sorted(row.disposition.verified_locally for row in new_rows) == [False, False, True]
    assert read_facts(view)["Can add"] == "3 new hashes"


def test_versions_are_aligned_and_long_roots_stay_distinct():
    roots = {
        "environments/production/europe/network/shared-services": Root(entry(WIDGET), entry(OLDEST)),
        "environments/production/africa/network/shared-services": Root(entry(OTHERS[0]), entry(OTHERS[0])),
    }
    widget, gauge = read_list(build_view(audit_roots(roots)))

    assert widget.index("1.2.0") == gauge.index("3.0.0")
    assert "europe" in widget
    assert "africa" in gauge


def test_no_line_is_wider_than_the_list():
    roots = {"a" * 40: Root(entry(WIDGET, PLANTED), entry(ROTATED)), "b": Root(entry(WIDGET), entry(OLD))}
    view = build_view(audit_roots(roots))

    for width in range(20, 100):
        assert max(map(len, read_list(view, width))) <= width


def test_long_link_keeps_its_host_its_version_and_its_target():
    for width in range(39, 100):
        (line,) = render_facts([Fact("Changelog", render_link(CHANGELOG))], width)
        text = line.plain.split()[1]

        assert len(line) <= width
        assert text.startswith("https://github.com/")
        assert text.endswith("/v5.82.2")
        assert (text == CHANGELOG) is (width >= len("Changelog  " + CHANGELOG))
        assert line.spans[-1].style.link == CHANGELOG


def test_url_wraps_if_it_is_no_link_or_its_host_would_be_cut():
    for value, width in ((render_plain(CHANGELOG), 60), (render_link(CHANGELOG), 38)):
        lines = render_facts([Fact("", value)], width)
        assert "".join(line.plain.strip() for line in lines) == CHANGELOG


def test_only_a_version_that_the_policy_forbids_is_crossed_out():
    locked = Version.parse("1.0.0")
    choices = (
        VersionChoice(version=locked, is_latest=False, newest_allowed_in=(), obstacles={item: "a"}) for item in Obstacle
    )
    crossed = {next(iter(choice.obstacles)) for choice in choices if "✗" in render_choice(choice, locked, 1).plain}

    assert crossed == {Obstacle.DENIED, Obstacle.KEY_DENIED, Obstacle.TOO_NEW}


def test_commit_is_named_only_for_a_bad_hash():
    view = build_view(audit_roots({"a": Root(entry(WIDGET, PLANTED))}))
    commit = HashCommit(id="1" * 40, authored=None, author="[b]Eve", subject="\x1b[2J" + "long " * 40)

    def read_commits(rows):
        review = replace(view.review, hash_commits={(view.provider.address, row.hash): commit for row in rows})
        return [fact.value.plain for fact in list_facts(review, view.entry, None) if fact.label == "Added in"]

    (text,) = read_commits(row for row in view.provider.rows if row.is_bad)
    assert text.startswith("commit 111111111111 (unverified author [b]Eve): <U+001B>")
    assert len(text) <= 120
    assert read_commits(row for row in view.provider.rows if not row.is_bad) == []
