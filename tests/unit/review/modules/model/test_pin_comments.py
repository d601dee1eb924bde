"""The comment that names the release of a pinned source."""

from builders.tables import table

from lockwarden.core.review.modules.model.pin_comments import find_version_tag, write_tag_comments


@table("tag", ["v1", "v1.2.0", "1.2", "1.2.0-rc.1+build", "network/v1.2.0", "refs/tags/v1.2.0", "vpc-1.2.0"])
@table("argument", ["ref", "depth=1&ref", "tag"])
def test_version_tag_is_found(tag, argument):
    assert find_version_tag(f"x.test/m?{argument}={tag.replace('+', '%2B').replace('/', '%2F')}&ref=v9") == tag


@table("query", ["", "?ref=main", "?ref=1234567", "?ref=valid", "?tag=latest", "?x=v1.0", "?ref=v1.0%0Aa=1"])
def test_other_refs_are_no_version_tag(query):
    assert not find_version_tag(f"x.test/m{query}")


def test_tag_gets_no_comment_that_a_later_pin_would_take_for_a_note():
    assert not find_version_tag("x.test/m?ref=v1.2.0-acme")


@table(
    ("before", "tag", "after"),
    [
        ('a = "@"\n', "v2", 'a = "@" # v2\n'),
        ('a = "@"', "v2", 'a = "@" # v2'),
        ('a = "@" \r\nb = 1\r\n', "v2", 'a = "@" # v2\r\nb = 1\r\n'),
        ('m { a = "@" }\n', "v2", 'm { a = "@" } # v2\n'),
        ('a = "@" /* x\ny */\n', "v2", 'a = "@" /* x\ny */ # v2\n'),
        ('a = "@" \n', "", 'a = "@" \n'),
        ('a = "@" # v1.0\n', "v2", 'a = "@" # v2\n'),
        ('a = "@" # v1.0\n', "", 'a = "@"\n'),
        ('a = "@" # v1.0 # ours\n', "v2", 'a = "@" # v2 # ours\n'),
        ('a = "@" # v1.0 // ours\n', "", 'a = "@" // ours\n'),
        ('a = "@" # v3.0 breaks DNS\n', "v2", 'a = "@" # v3.0 breaks DNS\n'),
        ('a = "@" # CIS-2.1.1\n', "v2", 'a = "@" # CIS-2.1.1\n'),
        ('a = "@" # do-not-bump-to-v2\n', "", 'a = "@" # do-not-bump-to-v2\n'),
        ('a = "@"\n', "vpc/v2.0", 'a = "@" # pinned from vpc/v2.0\n'),
        ('a = "@" # pinned from vpc-1.0 # ours\n', "v2", 'a = "@" # v2 # ours\n'),
        ('a = "@" # pinned from our fork\n', "v2", 'a = "@" # pinned from our fork\n'),
        ('a = "@" # v1.0-rc-1.2\n', "v2", 'a = "@" # v2\n'),
        ('a = "@"    # ours\n', "v2", 'a = "@"    # ours\n'),
        ('a = "@@@" # ours\nb = 1 # b\n', "v2", 'a = "@@@" # ours\nb = 1     # b\n'),
        ('# top\na = "@"\n  # v1.0\n', "v2", '# top\na = "@" # v2\n  # v1.0\n'),
        ('a = "@"\nb = "${f("#")} long"\n', "v2", 'a = "@" # v2\nb = "${f("#")} long"\n'),
        ('b = <<E\nx # y\nE\na = "@"\n', "v2", 'b = <<E\nx # y\nE\na = "@" # v2\n'),
    ],
)
def test_comment_is_added_updated_or_removed(before, tag, after):
    assert write_tag_comments(before, {before.index('@"') + 2: tag}) == after


@table(
    "note",
    [
        "v2-breaks-prod",
        "2.0-needs-state-migration",
        "v1.2.0-do-not-upgrade",
        "PCI-DSS/3.2.1",
        "x.test/acme/vpc/releases/tag/v2.0.0",
        "10.0.0.0",
    ],
)
@table("tag", ["v2", ""])
def test_note_that_resembles_a_version_is_kept(note, tag):
    text = f'a = "@" # {note}\n'
    assert write_tag_comments(text, {text.index('@"') + 2: tag}) == text


TAGS = ["v1.2.0", "1.3-rc.1", "vpc/v1.2.0", "network-2.0", "refs/tags/v1", "v5.1.0-acme-v1", "v1.2.0-tf-0.13"]


@table("first", TAGS)
@table("second", [*TAGS, "main", "vpc/v1.2.1-hotfix"])
def test_second_pin_leaves_nothing_of_the_first(first, second):
    def pin(text, ref):
        return write_tag_comments(text, {text.index('@"') + 2: find_version_tag(f"x.test/m?ref={ref}")})

    line = 'a = "@"\n'
    assert first in pin(line, first)
    assert pin(pin(line, first), second) == pin(line, second)


SEPARATE = 'z = 10 # z\ny = 1  # y\na = "@@@"\nb = 1 // b\nc = 1\nd = 1  # d\n'
ALIGNED = 'z = 10    # z\ny = 1     # y\na = "@@@" # v2\nb = 1     // b\nc = 1\nd = 1  # d\n'


@table(("before", "tag", "after"), [(SEPARATE, "v2", ALIGNED), (ALIGNED, "", SEPARATE)])
def test_adjacent_comments_are_aligned_as_by_fmt(before, tag, after):
    assert write_tag_comments(before, {before.index('@"') + 2: tag}) == after
