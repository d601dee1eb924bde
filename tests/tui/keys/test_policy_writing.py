"""Adding policy rules from the TUI: select providers, review the diff and write."""

from fakes.driver import Driver, drive
from fakes.pull_request import BUILDS, GAUGE, KILN, NAMESAKE, POLICY, SIGNAL, TOOLS, build_change_store, change_app

from lockwarden.core.values.errors import FileChangedError
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.patterns import PatternsScreen
from lockwarden.tui.sources.screen import SourcesScreen
from lockwarden.tui.state.review_state import Tab

BLOCK = f"""
signing_key "{BUILDS}" {{
  owner     = "Builds <builds@example.test>"
  providers = ["{TOOLS}/tools/*"]
}}
"""


def test_trust_key_writes_rule_after_confirmation() -> None:
    store = build_change_store()

    async def scenario(d: Driver) -> None:
        await d.select(SIGNAL.address)
        await d.press("K", "t")
        assert d.shows(PatternsScreen)
        assert f"[x] {TOOLS}/tools/anvil" in d.text
        assert f"[ ] {TOOLS}/tools/*" in d.text
        # Deselect the three providers and select their namespace.
        await d.press("space", "j", "space", "j", "space")
        assert "select at least one" in d.text
        await d.press("end", "space", "tab", "right", "enter")
        await d.reach(FileDiffScreen)
        assert "Any other key is rejected" in d.prose
        assert f'+ signing_key "{BUILDS}" {{' in d.text
        assert "repository/.lockwarden.hcl" in d.text
        assert store.policy == POLICY
        # The safe button has the focus.
        await d.press("enter")
        await d.settle()
        assert store.policy == POLICY
        assert d.shows_tab(Tab.KEY)
        await d.press("t", "space", "j", "space", "j", "space", "end", "space", "tab", "right", "enter")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert store.policy == POLICY + BLOCK.encode()
        assert "wrote repository/.lockwarden.hcl" in d.message
        await d.select(SIGNAL.address)
        await d.press("K")
        assert "pinned for registry.example.test/tools/signal by .lockwarden.hcl line 7" in d.prose
        await d.press("escape")
        assert d.review.context.policy.keys_for(SIGNAL.address)
        assert all(not provider.is_pending for provider in d.review.providers), "nothing was asked again"

    drive(change_app(store), scenario, size=(110, 60))


def test_trusting_changed_key_warns_then_clears_finding() -> None:
    store = build_change_store()

    async def scenario(d: Driver) -> None:
        await d.select(KILN.address)
        assert d.provider.key_changed
        await d.press("K", "t")
        warning = "A different key is pinned in .lockwarden.hcl line 2"
        assert warning in d.text
        await d.press("tab", "right", "enter")
        await d.reach(FileDiffScreen)
        assert warning in d.text
        await d.press("right", "enter")
        await d.settle()
        assert f'"{NAMESAKE}"'.encode() in store.policy
        assert not d.review.get_provider(KILN.address).key_changed

    drive(change_app(store), scenario, size=(110, 60))


def test_policy_write_guards_and_mirror_trust() -> None:
    store = build_change_store()

    async def check_escape_writes_nothing(d: Driver) -> None:
        await d.select(KILN.address)
        await d.press("K", "t", "escape")
        assert d.shows_tab(Tab.KEY)
        await d.press("t", "tab", "right", "enter")
        await d.reach(FileDiffScreen)
        await d.press("escape")
        await d.settle()
        assert store.policy == POLICY

    async def check_changed_policy_is_not_overwritten(d: Driver) -> None:
        await d.select(KILN.address)
        await d.press("K", "t", "tab", "right", "enter")
        await d.reach(FileDiffScreen)
        store.refusal = FileChangedError("the policy was changed since it was read", hint="read it again")
        await d.press("right", "enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert "the policy was changed since it was read" in d.text
        assert store.policy == POLICY
        store.refusal = None

    async def check_duplicate_rule_is_rejected(d: Driver) -> None:
        await d.select(GAUGE.address)
        await d.press("K", "t", "space", "j", "space", "end", "space", "tab", "right", "enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert "Nothing was written" in d.text

    async def check_trust_mirror(d: Driver) -> None:
        await d.press("s", "t")
        assert "only mirrors can be marked as trusted" in d.message
        await d.press("j", "t")
        assert "Trust mirror.example.test for which providers?" in d.text
        await d.press("tab", "right", "enter")
        await d.reach(FileDiffScreen)
        assert "even if they differ from the origin registry" in d.prose
        await d.press("right", "enter")
        await d.settle()
        assert b'mirror "https://mirror.example.test/providers/" {\n  trusted = true\n' in store.policy
        assert store.policy.startswith(POLICY)
        assert d.shows(SourcesScreen)
        assert "wrote repository/.lockwarden.hcl" in d.message

    drive(
        change_app(store),
        check_escape_writes_nothing,
        check_changed_policy_is_not_overwritten,
        check_duplicate_rule_is_rejected,
        check_trust_mirror,
        size=(110, 60),
    )
