"""Which platforms a change takes from an entry, and whether the publisher or the lock file dropped them."""

import pytest
from fakes.lock_files import HOST, block
from fakes.releases import audit, origin, release
from fakes.repositories import AMD, ARM, AUDITS, OLD, WIDGET, Root, audit_roots, build_view, entry

from lockwarden.core.values import ProblemCode

LINUX_ONLY = release(f"{HOST}/acme/widget", "1.3.0", platforms=(AMD,))
ALL_AUDITS = (*AUDITS, audit(LINUX_ONLY, origin(LINUX_ONLY, downloaded=[AMD])))
LINUX_HASHES = block(str(WIDGET.address), str(WIDGET.version), [WIDGET.zh(AMD), WIDGET.h1(AMD)])
CASES = {
    "h1 removed": (Root(entry(WIDGET, h1=[AMD]), entry(WIDGET)), "lost the h1 hash for"),
    "every hash removed": (Root(LINUX_HASHES, entry(WIDGET)), "lost all hashes for"),
    "upgrade without the h1": (Root(entry(WIDGET, h1=[AMD]), entry(OLD)), "lost the h1 hash for"),
    "upgrade without any hash": (Root(LINUX_HASHES, entry(OLD)), "lost all hashes for"),
    "upgrade without the package": (Root(entry(LINUX_ONLY, h1=[AMD]), entry(OLD)), "the publisher has no package for"),
}


@pytest.mark.parametrize(("root", "kind"), CASES.values(), ids=CASES)
def test_lost_platform_is_reported_once_with_its_cause(root: Root, kind: str) -> None:
    concerns = build_view(audit_roots({"a": root}, ALL_AUDITS)).entry.summary.concerns
    # The three kinds share one code, so only the phrase tells them apart.
    losses = [concern.phrase for concern in concerns if concern.code is ProblemCode.CHANGE_PROTECTION_REMOVED]
    assert losses == [f"{kind} {ARM}"]
