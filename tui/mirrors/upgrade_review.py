"""Open the mirror review for the releases that a fix wants to lock."""

from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.source_selection.added_sources import add_saved_sources
from lockwarden.core.review.review import Review
from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.mirrors.subject import find_mirror_spec
from lockwarden.tui.mirrors.upgrading import MirrorUpgrade
from lockwarden.tui.state.ports import MirrorAccess
from lockwarden.tui.state.view import View


def build_upgrade_review(access: MirrorAccess, view: View, upgrade: MirrorUpgrade) -> MirrorScreen:
    drafts = [_add_proposed_rules(draft, view) for draft in upgrade.pending.drafts]
    sources = add_saved_sources(view.session.sources, drafts[0].context.policy)
    mirror = find_mirror_spec(sources, upgrade.pending.mirror, drafts[0].lock_file.providers[0].address)
    # An upgrade keeps every platform that was locked, whichever ones this session checks.
    platforms = PlatformChoice(requested=frozenset(), all_platforms=True)
    return MirrorScreen(access, drafts, mirror, platforms, upgrade=upgrade)


def _add_proposed_rules(draft: Review, view: View) -> Review:
    """With a base, `fix` ignores the branch's own approvals. The review must not record them a second time."""
    session = view.files.sessions.get(Path(draft.lock_file.path))
    if session is None or session.review is None:
        return draft
    return replace(draft, context=replace(draft.context, proposed_rules=session.review.context.proposed_rules))
