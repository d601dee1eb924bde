"""Reviewing evidence bundles and cached packages offline."""

from datetime import UTC, datetime
from pathlib import Path

from builders.evidence import Case, make_loaded_file, make_opened_evidence
from builders.three_providers import ThreeProviders
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict
from msgspec.structs import replace

from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import DIRECT, SourceKind
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.rereleases.download_records import DownloadOutcome, DownloadRecord
from lockwarden.core.review.rereleases.model import Rerelease
from lockwarden.core.values.errors import InputError
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.transport import WorldTransport
from lockwarden.tui.state.progress import Phase

DOWNLOAD = DownloadRecord(
    on=datetime(2026, 10, 1, tzinfo=UTC), url="https://dl.example.test/one.zip", outcome=DownloadOutcome.MISSING
)


def test_review_shows_evidence_bundle_and_its_age(key_maker: KeyMaker, tmp_path: Path) -> None:
    three = ThreeProviders.make(key_maker, platforms=("linux_amd64",))
    entries = [
        LockEntry(address=release.address, version=release.version, hashes=release.packages["linux_amd64"].hashes)
        for release in three.releases
    ]
    file = tmp_path / NAME
    file.write_text(render_demo_lock_file(entries), encoding="utf-8")
    origin = SourceSpec(kind=SourceKind.DIRECT, location=DIRECT)
    case = Case.of([make_loaded_file(render_demo_lock_file(entries))], WorldTransport(three.world()), origin)
    evidence = make_opened_evidence(case.record()[1], signer="alice@example.test")
    app = build_app(
        LaunchOptions(
            paths=(file,),
            options=evidence.build_replay_options(case.options, platforms_named=False),
            runtime=case.runtime.with_evidence(evidence),
        )
    )
    app.reaction_seconds = 0

    async def scenario(d: Driver) -> None:
        def finished() -> bool:
            assert d.phase() is not Phase.FAILED, d.app.session.failure
            return d.phase() is Phase.FINISHED

        await d.until(finished)
        await d.settle()
        verdicts = {str(row.verdict) for provider in d.review.providers for row in provider.rows}
        assert verdicts == {"confirmed"}
        assert "3 days ago" in " ".join(d.text.split())
        assert any("using evidence bundle" in note for note in d.app.setup.notes)

    drive(app, scenario, settled=False)


def test_hash_details_show_earlier_cached_package() -> None:
    lookups: list[str] = []

    async def find_rereleases(provider: ProviderReview) -> tuple[Rerelease, ...]:
        lookups.append(str(provider.address))
        if len(lookups) > 1:
            raise InputError("the cache is gone")
        old = [row.hash for row in provider.rows if row.is_blocking]
        return (
            Rerelease(
                address=provider.address,
                version=provider.entry.version,
                locked=tuple(old),
                old=old[0],
                new=None,
                no_diff_reason="its bytes are not kept any more",
                downloads=(DOWNLOAD,),
            ),
        )

    async def scenario(d: Driver) -> None:
        d.app.setup = replace(d.app.setup, find_rereleases=find_rereleases)
        await d.press("l")
        suspect = d.row.hash.text
        assert d.row.is_blocking
        await d.press("enter")
        await d.settle()
        assert "Earlier package of this version" in d.prose
        assert f"`lockwarden registry backfill`, matches these locked hashes: {suspect}" in d.prose
        assert "backfill` found nothing at https://dl.example.test/one.zip on 2026-10-01" in d.prose
        assert "? cannot compare with the current package: its bytes are not kept any more" in d.prose
        await d.press("space", "z", "escape", "enter")
        assert lookups[1:] == [lookups[0]]
        assert "cannot use the cached package: the cache is gone" in d.message

    drive(app_of(every_verdict()), scenario, size=(140, 60))
