"""The Key tab: signers, warnings, copying, exporting and missing keys."""

from pathlib import Path

from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import NULL, World, every_verdict
from fakes.pull_request import (
    BUILDS,
    GAUGE,
    KILN_UP,
    LENS,
    NAMESAKE,
    SIGNAL_UP,
    build_change_store,
    change_app,
    changed,
    earlier,
    keyless,
)
from fakes.releases import DIRECT, FINGERPRINT, MIRROR, absent, audit, silent
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.values.errors import FileChangedError
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.state.review_state import Tab


def with_unknown_signer(original: Audit) -> Audit:
    """Return a copy of the audit whose signature matches no published key."""
    (result,) = original.source_answers
    (signature,) = result.signatures
    (evaluation,) = signature.judgements
    unknown = replace(
        evaluation, state=SignatureState.UNKNOWN_ISSUER, fingerprint="", signing_fingerprint="", valid_when_signed=False
    )
    unverified = replace(signature, judgements=(unknown,), issuers=("AB" * 20,))
    return replace(original, source_answers=(replace(result, signatures=(unverified,), observations=()),))


def override_audits(*overrides: Audit) -> PreparedAudit:
    by_address = {result.address: result for result in overrides}
    return PreparedAudit(
        tuple(by_address.get(result.address, result) for result in changed().audits), earlier=earlier()
    )


def get_audit(address: object) -> Audit:
    return next(result for result in changed().audits if result.address == address)


def test_untrusted_key_is_listed_first_with_its_lookalike() -> None:
    async def scenario(d: Driver) -> None:
        await d.select(KILN_UP.address)
        await d.press("K")
        assert d.shows_tab(Tab.KEY)
        assert f"▸✗ {NAMESAKE[-16:]}" in d.text
        assert "not the pinned key" in d.text
        assert d.text.count("0B5E 7C9F 1A3D 5284 6E7F") == d.text.count("90A1 B2C3 D4E5 F607 1829") == 1
        assert "✗ this key signed acme/kiln, but .lockwarden.hcl line 2 pins a different key" in d.prose
        assert "another key has the same user ID: 6A1B 5E0C" in d.prose
        await d.press("end")
        assert "✓ pinned for acme/gauge by .lockwarden.hcl line 2" in d.prose
        await d.press("question_mark")
        assert d.shows(HelpScreen)
        assert d.prose.index("Key tab") < d.prose.index("Navigation"), "the keys of this tab come first"
        await d.press("escape", "escape")
        assert d.shows_tab(Tab.HASHES)

    drive(change_app(), scenario, size=(110, 70))


def test_copy_fingerprint_and_export_key() -> None:
    store = build_change_store()

    async def scenario(d: Driver) -> None:
        await d.select(KILN_UP.address)
        await d.press("K", "y")
        await d.settle()
        assert d.app.clipboard == NAMESAKE
        assert f"copy {NAMESAKE}" in d.message
        await d.press("e")
        assert d.shows(ConfirmScreen)
        assert f"{NAMESAKE}.asc" in "".join(d.prose.split())
        await d.press("enter")
        assert not store.new_files
        await d.press("e", "right", "enter")
        await d.settle()
        assert store.new_files == {Path(f"infra/prod/{NAMESAKE}.asc"): b""}
        assert f"wrote {NAMESAKE}.asc" in d.message
        store.refusal = FileChangedError("it is there now", hint="")
        await d.press("e", "right", "enter")
        await d.settle()
        assert f"{NAMESAKE}.asc already exists" in d.prose

    drive(change_app(store), scenario)


def test_unknown_and_missing_keys_are_explained() -> None:
    prepared = override_audits(with_unknown_signer(get_audit(LENS.address)), keyless(get_audit(SIGNAL_UP.address)))

    async def scenario(d: Driver) -> None:
        await d.select(LENS.address)
        await d.press("K")
        assert f"✗ {'AB' * 8} unknown signing key" in d.detail
        assert "claimed signer      ABAB ABAB" in d.text
        assert "published key       3E6D 9A0B" in d.text
        await d.press("t")
        assert "select a signing key first" in d.message
        await d.select(SIGNAL_UP.address)
        assert (
            "No signing key for registry.example.test/tools/signal 1.4.0: the registry provides no signing key"
            in d.prose
        )

    drive(change_app(audit=prepared), scenario, size=(110, 60))


def test_tab_opens_on_selected_providers_key() -> None:
    missing = override_audits(with_unknown_signer(get_audit(LENS.address)), keyless(get_audit(SIGNAL_UP.address)))

    async def scenario(d: Driver) -> None:
        for release, expected in (
            (KILN_UP, "signed acme/kiln, but"),
            (GAUGE, "pinned for acme/gauge"),
            (SIGNAL_UP, "No signing key for registry.example.test/tools/signal"),
            (LENS, "the registry does not publish"),
        ):
            await d.select(release.address)
            await d.press("K")
            assert expected in d.detail
            await d.press("escape")

    drive(change_app(audit=missing), scenario, size=(110, 60))


def test_keys_appear_as_audit_progresses() -> None:
    prepared = PreparedAudit(changed().audits, held=True, held_after=0)

    async def scenario(d: Driver) -> None:
        await d.until_held(prepared)
        await d.press("K")
        assert "The audit is still running." in d.text
        prepared.held_after = 3
        prepared.gate.set()
        await d.settle()
        for fingerprint in (NAMESAKE, BUILDS, FINGERPRINT):
            assert fingerprint[-16:] in d.detail

    drive(change_app(audit=prepared, against=""), scenario, settled=False)


def test_mirror_only_audit_suggests_adding_origin() -> None:
    mirrors_only = PreparedAudit(tuple(audit(provider, absent(MIRROR)) for provider in (KILN_UP, LENS)))

    async def scenario(d: Driver) -> None:
        await d.press("K")
        assert "Only origin registries publish GPG keys." in d.prose
        assert "Press O" in d.detail
        await d.press("escape")
        assert d.shows_tab(Tab.HASHES)

    drive(change_app(audit=mirrors_only, against=""), scenario, size=(80, 24))


def test_palette_runs_screen_action() -> None:
    async def scenario(d: Driver) -> None:
        await d.select(KILN_UP.address)
        await d.press("K")
        await d.run_from_palette("full fingerprint", "Copy the full fingerprint to the clipboard")
        await d.until(lambda: d.app.clipboard == NAMESAKE)

    drive(change_app(), scenario)


def test_unavailable_origin_is_not_shown_as_unauthenticated() -> None:
    world = every_verdict()
    dead = replace(audit(NULL), source_answers=(silent(DIRECT, "the host is dead"),))
    others = tuple(result for result in world.audits if result.address != NULL.address)

    async def scenario(d: Driver) -> None:
        await d.select(NULL.address)
        assert "the host is dead" in d.detail.lower()
        assert "unauthenticated" not in d.text
        await d.press("i")
        assert "init would report" not in d.text
        await d.press("escape", "K")
        assert "? key unknown" in d.detail

    drive(app_of(World(world.data, (*others, dead))), scenario)
