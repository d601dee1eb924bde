"""Build lock files in canonical format and parse them with the real parser."""

from collections.abc import Iterable

from builders.audits import ADDRESS, LINUX
from builders.reading import parse
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

HEADER = """# This file is maintained automatically by "tofu init".
# Manual edits may be lost in future updates.
"""


def entry_text(*hashes: Hash, address: str = str(ADDRESS), version: str = "1.2.3", constraints: str = "") -> str:
    """One provider block in canonical form."""
    lines = [f'\nprovider "{address}" {{']
    if constraints:
        lines += [f'  version     = "{version}"', f'  constraints = "{constraints}"']
    else:
        lines += [f'  version = "{version}"']
    if hashes:
        lines += ["  hashes = [", *(f'    "{hash_}",' for hash_ in sorted(hashes)), "  ]"]
    return "\n".join([*lines, "}\n"])


def lock_file(*blocks: str) -> LockFile:
    """Parse a lock file made of these blocks."""
    return parse((HEADER + "".join(blocks)).encode(), path=".terraform.lock.hcl")


def entry(*hashes: Hash, address: str = str(ADDRESS), version: str = "1.2.3", constraints: str = "") -> LockedProvider:
    """Return one parsed provider block."""
    text = entry_text(*hashes, address=address, version=version, constraints=constraints)
    return lock_file(text).providers[0]


def review(
    locked: Iterable[Hash],
    *audits: Audit,
    platforms: Iterable[Platform] = (LINUX,),
    settings: ClientSettings | None = None,
    standards: ReviewContext = EMPTY_CONTEXT,
) -> Review:
    """Review a lock file with one provider, with these audits applied."""
    result = Review.start(
        lock_file(entry_text(*locked)),
        settings=settings or ClientSettings(),
        platforms=platforms,
        context=standards,
    )
    for audit in audits:
        result = result.with_audit(audit)
    return result
