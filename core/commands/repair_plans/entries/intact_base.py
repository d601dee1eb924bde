"""Recognise a bad entry whose release is intact, as after a relock with a local build."""

import os
from pathlib import Path

from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.review.gate.model import Refusal
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.repairs.repair_rules import find_suspect_hashes
from lockwarden.core.review.replacements.served import select_zh
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.edit import normalise_entry
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import Platform
from lockwarden.core.values.remedies import RestoreEntry
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.paths import find_git_root


def advise_restoring(
    provider: ProviderReview,
    platforms: frozenset[Platform],
    target: FixTarget,
    releases: Releases,
    finder: ContextFinder,
) -> Refusal | None:
    """Return a refusal if the base shows that the packages of these platforms have not been replaced."""
    entry, committed = provider.entry, target.committed
    # Restoring an unreadable file would bring back its conflict markers.
    if committed is None or target.is_base_unreadable:
        return None
    old = committed.provider(entry.address)
    if old is None or old.version != entry.version:
        return None

    # The base says nothing about a platform that it does not lock.
    rows = [row for row in releases.review(old, target.context).rows if row.locked]
    confirmed = {platform for row in rows if row.verdict is Verdict.CONFIRMED for platform in row.platforms}
    if any(row.is_blocking for row in rows) or not platforms <= confirmed:
        return None

    # The base may have accepted a replacement, and the bad hashes may be the originals. A local build has no `zh`.
    base, path, suspects = finder.base or "HEAD", Path(target.lock_file.path), find_suspect_hashes(provider)
    if select_zh(suspects) or finder.history.list_committed_entries(path, entry.address, suspects, base):
        return None

    # An approval that has expired, or is not merged yet, shows that the team wants this build.
    release, rules = (entry.address, entry.version), target.context.rules
    records = (*rules.approvals.list_for(*release), *rules.editable_approvals.list_for(*release))
    if any(record.hashes & suspects for record in records):
        return None

    message = (
        f"version {entry.version} locks a package that is not published, such as a local build. "
        f"The entry at {base} still matches the published release"
    )
    # `git restore` would also discard the edits to other entries.
    command = ""
    if _list_other_entries(committed, entry) == _list_other_entries(target.lock_file, entry):
        command = _build_restore_command(path, base, finder)
    return Refusal(message, RestoreEntry(base, command).offer())


def _list_other_entries(lock_file: LockFile, entry: LockedProvider) -> list[object]:
    return [normalise_entry(other) for other in lock_file.providers if other.address != entry.address]


def _build_restore_command(path: Path, base: str, finder: ContextFinder) -> str:
    """Return nothing for a file that has moved, is behind a symlink or is in another repository."""
    repository = finder.repositories.find(path)
    is_linked = path.resolve() != Path(os.path.normpath(finder.directory / path))
    if is_linked or repository is None or repository.root != find_git_root(finder.directory):
        return ""
    commit = finder.history.find_baselines(path, base)[-1].merge_base
    if repository.read_file(commit, path) is None:
        return ""
    return f"git restore --source={commit.id[:12]} -- {quote_word(str(path))}"
