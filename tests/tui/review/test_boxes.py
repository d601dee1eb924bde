"""The hash table says what the lock file will contain, and the pane and the footer say what to do about it."""

import re

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, drive
from fakes.lock_files import HOST, MADE_UP, PLANTED
from fakes.many_files import PerPathStore, files_app, join_entries, line_with
from fakes.mirrored_roots import BOTH, serve
from fakes.releases import FIVE, audit, origin, release
from fakes.repositories import AMD, ARM, entry, lock_path

from lockwarden.core.reports.text.hash_table import build_hash_table
from lockwarden.core.values.hashes import Hash

ITEM = release(f"{HOST}/acme/widget", "1.0.0")
ROW = re.compile(r"^│.\[([x ])\] . ((?:h1|zh):[^…]+)", re.MULTILINE)


def open_app(*added: Hash, rebuilt=(), downloaded=FIVE):
    path, audits = lock_path("app"), (audit(ITEM, origin(ITEM, downloaded=downloaded), serve(ITEM, rebuilt=rebuilt)),)
    before, after = join_entries(entry(ITEM, h1=[AMD])), join_entries(entry(ITEM, *added, h1=[AMD]))
    prepared = PreparedAudit(audits, earlier=audits)
    return files_app({path: after}, audit=prepared, keeper=PerPathStore({path: before}), base="main")


def find_row(d: Driver, hash_: Hash) -> str:
    return " ".join(line_with(d, f" {hash_.text[:9]}").strip("│ ").split())


async def flip(d: Driver, hash_: Hash) -> None:
    await d.select_hash(ITEM.address, hash_)
    await d.press("space")


def test_boxes_and_counts_agree_with_the_file_that_is_written() -> None:
    async def scenario(d: Driver) -> None:
        assert "9 locked, 4 not locked ─" in d.text
        for hash_ in (PLANTED, MADE_UP, MADE_UP):
            await flip(d, hash_)
        assert "the check still fails" in d.message
        await flip(d, ITEM.zh("windows_amd64"))
        await flip(d, ITEM.h1(ARM))
        await d.press("h")

        assert re.fullmatch(r"\[ \] ✗ .* will drop", find_row(d, PLANTED))
        assert re.fullmatch(r"\[x\] ✗ .* no match", find_row(d, MADE_UP))
        assert re.fullmatch(r"\[ \] ✓ .* will drop", find_row(d, ITEM.zh("windows_amd64")))
        assert re.fullmatch(r"\[x\] · .* will add", find_row(d, ITEM.h1(ARM)))
        assert "7 locked, 3 not locked, 1 to add, 2 to drop" in d.text
        written = d.review.render_lock_file(d.app.setup.second_reader).decode()
        rows = ROW.findall(d.text)
        assert len(rows) == 13
        assert all((f'"{start}' in written) is (box == "x") for box, start in rows)

    drive(open_app(PLANTED, MADE_UP), scenario, size=(100, 50))


def test_small_terminal_shows_eight_rows_and_keeps_the_next_step() -> None:
    async def scenario(d: Driver) -> None:
        assert d.lines[-1].startswith(" d Diff  K Keys  space Keep or drop")
        assert "Lockwarden computed them from the packages on mirror.example.test" in d.detail
        await d.press("l")
        assert len(ROW.findall(d.text)) == 8
        assert "Press space to drop" in d.detail
        assert "Press i" in d.detail

    drive(open_app(PLANTED, MADE_UP, rebuilt=BOTH), scenario, size=(80, 24))


@pytest.mark.parametrize(
    ("downloaded", "expected"),
    [
        (FIVE, {MADE_UP: ("n/a", "no"), PLANTED: ("no", "no"), ITEM.manifest: ("yes", "n/a")}),
        (BOTH, {MADE_UP: ("unknown", "unknown"), ITEM.zh("windows_amd64"): ("yes", "not downloaded")}),
    ],
)
def test_table_details_and_report_give_each_fact_one_value(downloaded, expected) -> None:
    async def scenario(d: Driver) -> None:
        headings, *rows = build_hash_table(d.review, d.provider).table
        report = {row[headings.index("Hash")]: dict(zip(headings, row, strict=True)) for row in rows}
        for hash_, (listed, verified) in expected.items():
            assert (report[hash_.text]["Listed"], report[hash_.text]["Verified"]) == (listed, verified)
            await d.select_hash(ITEM.address, hash_)
            assert f" {listed} {verified}" in find_row(d, hash_)
            await d.press("enter")
            assert f"listed by registry {listed} trusted mirror no verified locally {verified} " in d.prose
            await d.press("escape")

    drive(open_app(PLANTED, MADE_UP, downloaded=downloaded), scenario, size=(100, 60))
