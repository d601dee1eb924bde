"""All rows in a section of the list share their columns."""

import re

from builders.tables import table
from fakes.lock_files import HOST, PLANTED
from fakes.releases import audit, origin, release, zh
from fakes.repositories import AMD, ARM, Root, audit_roots, build_view, entry, open_roots

from lockwarden.tui.render.list_columns import Cells, choose_columns, lay_out_cells
from lockwarden.tui.render.listing import RowLayout
from lockwarden.tui.render.text import measure_width, wrap_whole

VERSIONS = {
    "acme-corp/aws": ("5.80.0", "5.81.0", "5.82.2"),
    "okta/okta": ("4.9.1", "5.0.0"),
    "grafana/grafana": ("3.15.3", "3.16.0"),
    "launchdarkly/launchdarkly": ("2.21.4", "2.21.5"),
}
LONG_NAME = "registry.platform.example.test/infrastructure-team/internal-services"
RELEASES = {
    name: [release(f"{HOST}/{name}", version, platforms=(AMD, ARM)) for version in versions]
    for name, versions in VERSIONS.items()
}
LONG = release(LONG_NAME, "1.0.0-beta.20260101", platforms=(AMD, ARM))
UNOFFICIAL = release(f"{HOST}/hashicorp/null", "3.2.1", platforms=(AMD, ARM))
"""Its signing key causes a warning."""
AUDITS = tuple(
    audit(item, origin(item, downloaded=[AMD, ARM]))
    for items in (*RELEASES.values(), [LONG, UNOFFICIAL])
    for item in items
)
AWS = RELEASES["acme-corp/aws"]
PRODUCTION, STAGING, DASHBOARDS = (
    "live/production/eu-west-1/eks",
    "live/staging/eu-west-1/eks",
    "live/global/dashboards",
)
PROBLEM = "a hash is not in the signed checksums"
BESIDE_AT_120, ABOVE_AT_80 = 39, 76


def lock_all(age: int) -> str:
    return "".join(entry(items[age]) for items in RELEASES.values())


CHANGE = {
    PRODUCTION: Root(entry(AWS[-1], PLANTED), entry(AWS[0])),
    STAGING: Root(entry(AWS[-1]), entry(AWS[1])),
    DASHBOARDS: Root(lock_all(-1), lock_all(0)),
}
NO_CHANGE = {STAGING: Root(entry(AWS[-1]), entry(AWS[-1])), DASHBOARDS: Root(lock_all(-1), lock_all(-1))}


def read_rows(view, width, *, is_beside=True):
    rows = RowLayout(view.overview, width, {}, is_beside=is_beside).lay_out(view.listing.rows)
    return [["".join(text for text, _ in line).rstrip() for line in lines] for _, lines in rows]


def read_list(roots, width, *, is_beside=True, **options):
    view = build_view(audit_roots(roots, AUDITS), **options)
    return [line for lines in read_rows(view, width, is_beside=is_beside) for line in lines]


def test_change_puts_its_roots_below_every_name_if_they_do_not_fit():
    assert read_list(CHANGE, BESIDE_AT_120) == [
        "✗ acme-corp/aws  5.80.0…5.81.0 → 5.82.2",
        "  ✗ live/production/eu-west-1/eks",
        "    a hash is not in the signed",
        "    checksums",
        "  ✓ 2 other roots",
        "✓ grafana/grafana       3.15.3 → 3.16.0",
        "  live/global/dashboards",
        "✓ launchdarkly/launchdarkly",
        "                        2.21.4 → 2.21.5",
        "  live/global/dashboards",
        "✓ okta/okta              4.9.1 → 5.0.0",
        "  live/global/dashboards  major",
    ]


@table(
    ("width", "scopes"),
    [(BESIDE_AT_120, ("(2)", "(1)")), (47, ("2 roots", "1 root")), (ABOVE_AT_80, ("2 roots", DASHBOARDS))],
)
def test_unchanged_releases_take_one_line_each(width, scopes):
    lines = read_list(NO_CHANGE, width)
    expected = [scopes[0], *[scopes[1]] * 3]

    assert [line.split(maxsplit=3)[3] for line in lines] == expected
    assert len({line.rindex(scope) for line, scope in zip(lines, expected, strict=True)}) == 1


def test_count_never_replaces_the_name_of_a_root_with_a_problem():
    lines = read_list({**NO_CHANGE, PRODUCTION: Root(entry(UNOFFICIAL), entry(UNOFFICIAL))}, BESIDE_AT_120)

    assert f"  {PRODUCTION}" in lines
    assert any(line.endswith("(1)") for line in lines)


@table("is_beside", [False, True])
def test_locked_versions_start_in_one_column_at_every_width(is_beside):
    locked = re.compile("|".join(re.escape(versions[-1]) for versions in VERSIONS.values()))
    for roots in (CHANGE, NO_CHANGE):
        view = build_view(audit_roots(roots, AUDITS))
        for width in range(26, 120):
            text = [line for lines in read_rows(view, width, is_beside=is_beside) for line in lines]
            starts = [match.start() for match in map(locked.search, text) if match]
            assert starts == starts[:1] * len(VERSIONS), text


def test_kind_of_edit_comes_just_before_the_version():
    grafana, okta = RELEASES["grafana/grafana"][0], RELEASES["okta/okta"][0]
    roots = {"app": Root(entry(AWS[0]) + entry(okta), entry(grafana) + entry(okta, h1=[AMD]))}

    assert {line[2:] for line in read_list(roots, ABOVE_AT_80)} == {
        "acme-corp/aws        new 5.80.0",
        "grafana/grafana  removed 3.15.3",
        "okta/okta         edited 4.9.1",
    }


@table("by_root", [False, True])
def test_no_width_cuts_a_provider_name(by_root):
    view = build_view(audit_roots({**CHANGE, "internal": Root(entry(LONG, PLANTED), "")}, AUDITS), by_root=by_root)
    for width in range(20, 120):
        text = [line for lines in read_rows(view, width) for line in lines]
        assert max(map(len, text)) <= width
        assert LONG_NAME in "".join(line.strip() for line in text)


def test_one_long_name_moves_no_other_row():
    roots = {**CHANGE, "internal": Root(entry(LONG), "")}
    assert set(read_list(CHANGE, ABOVE_AT_80, is_beside=False)) < set(read_list(roots, ABOVE_AT_80, is_beside=False))


def test_problems_share_a_column_above_the_pane_and_start_a_line_beside_it():
    names = ("dev", "live/eu/staging", PRODUCTION)
    roots = {name: Root(entry(AWS[0], zh(name)), "") for name in names}
    above = [line for line in read_list(roots, ABOVE_AT_80, is_beside=False) if PROBLEM in line]

    assert sorted(line.split()[1] for line in above) == sorted(names)
    assert {line.index(PROBLEM) for line in above} == {len(f"  ✗ {PRODUCTION}  ")}
    assert read_list(roots, ABOVE_AT_80).count(f"    {PROBLEM}") == len(names)


def test_roots_have_their_counts_in_one_column():
    assert read_list(NO_CHANGE, BESIDE_AT_120, by_root=True) == [
        "✓ live/staging/eu-west-1/eks (1)",
        "✓ live/global/dashboards     (4)",
    ]


def test_count_takes_no_room_from_the_name_of_a_root():
    names = [f"live/{stage}/eu-west-1/eks-cluster" for stage in ("production", "staging")]
    roots = dict.fromkeys(names, Root(entry(AWS[-1]), entry(AWS[-1])))
    rows = read_list(roots, BESIDE_AT_120, by_root=True)
    assert sorted(row.split()[1] for row in rows) == names


def test_rows_keep_their_height_when_they_pass():
    running, finished = build_view(open_roots(NO_CHANGE, AUDITS)), build_view(audit_roots(NO_CHANGE, AUDITS))
    for width in range(26, 120):
        assert list(map(len, read_rows(running, width))) == list(map(len, read_rows(finished, width)))


@table(
    ("text", "width", "expected"),
    [
        ("acme/widget: new signing key", 20, ["acme/widget:", "new signing key"]),
        ("a hash matches no package", 14, ["a hash matches", "no package"]),
        ("example.test/acme/widget", 20, ["example.test/acme/", "widget"]),
        ("launchdarkly", 8, ["launchda", "rkly"]),
        ("登録登録", 5, ["登録", "登録"]),
        ("a\x1bb", 20, ["a<U+001B>b"]),
        ("", 20, []),
    ],
)
def test_wrapping_loses_no_text(text, width, expected):
    assert wrap_whole(text, width) == expected
    assert all(measure_width(line) <= width for line in expected)


def lay_out(names, width, **cells):
    rows = [Cells(name, version="1.0.0", **cells) for name in names]
    columns = choose_columns(rows, width)
    return ["".join(text for text, _ in line) for row in rows for line in lay_out_cells(row, columns)]


def test_long_name_takes_one_line_if_its_row_fits():
    names = ["acme/a", "acme/b", "registry.opentofu.org/acme/random"]
    scope = {"scope": "envs/prod", "short_scope": "1 root"}
    assert lay_out(names, ABOVE_AT_80, **scope) == [
        "acme/a  1.0.0  envs/prod",
        "acme/b  1.0.0  envs/prod",
        "registry.opentofu.org/acme/random 1.0.0  envs/prod",
    ]
    assert lay_out(names, 39)[2:] == ["registry.opentofu.org/acme/random 1.0.0"]
    assert lay_out(names, 38)[2:] == ["registry.opentofu.org/acme/random", "        1.0.0"]


def test_long_names_set_the_column_only_if_every_row_has_one():
    long_names = ["registry.opentofu.org/acme/random", "registry.terraform.io/acme/vault"]
    first, second = lay_out(long_names, ABOVE_AT_80)
    assert first.index("1.0.0") == second.index("1.0.0")
    assert lay_out(["acme/a", *long_names], ABOVE_AT_80) == ["acme/a  1.0.0", *(f"{name} 1.0.0" for name in long_names)]


def test_folded_row_names_all_its_providers_or_none():
    okta, grafana = RELEASES["okta/okta"][0], RELEASES["grafana/grafana"][0]
    unchanged = entry(okta) + entry(grafana)
    roots = {STAGING: Root(entry(AWS[1]) + unchanged, entry(AWS[0]) + unchanged)}
    assert read_list(roots, ABOVE_AT_80, is_beside=False)[-1] == "✓ 2 unchanged releases  grafana/grafana, okta/okta"
    assert read_list(roots, BESIDE_AT_120)[-2:] == ["✓ 2 unchanged releases", "  grafana/grafana, okta/okta"]
    assert read_list(roots, 26, is_beside=False)[-1] == "✓ 2 unchanged releases"


def test_versions_of_one_provider_are_listed_together():
    okta = entry(RELEASES["okta/okta"][0])
    texts = (entry(AWS[0]) + okta, entry(AWS[0]) + okta, entry(AWS[0]), entry(AWS[1]))
    view = build_view(audit_roots({f"root{number}": Root(text) for number, text in enumerate(texts)}, AUDITS))
    assert [row.group.key.address.type for row in view.listing.rows] == ["aws", "aws", "okta"]
