"""Git merges the approvals of different providers, and `resolve` names the conflicts that remain."""

import subprocess

import pytest
from end_to_end.support.mirrors.company import APPROVALS, HOST, NEW, NEWEST, PATCHED, REZIPPED
from end_to_end.support.tui.company_review import read_records
from msgspec.structs import replace

from lockwarden.core.trust.approvals.append import append_approval
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values import ProviderAddress, Version

pytestmark = pytest.mark.for_coverage


def approve_on_branch(company, name, version, *, is_signed=False, locks=False):
    company.git("checkout", "-b", version, "origin/main")
    path = company.project.directory / APPROVALS
    approvals = read_approvals(path.read_bytes(), path=APPROVALS)
    record = replace(
        approvals.records[0], address=ProviderAddress.parse(f"{HOST}/{name}"), version=Version.parse(version)
    )
    path.write_bytes(append_approval(approvals, record))
    if is_signed:
        company.project.write({f"{APPROVALS}.sig": f"signature of {version}\n"})
    if locks:
        company.publish(version)
        company.lock("dev", version)
    company.project.commit()


@pytest.mark.parametrize("other", [REZIPPED, "acme/anchor"])
def test_approvals_of_different_providers_merge(company, other):
    company.adopt(REZIPPED, PATCHED)
    approve_on_branch(company, PATCHED, NEW, is_signed=True)
    approve_on_branch(company, other, NEWEST)
    company.git("merge", "--no-edit", NEW)
    addresses = [str(record.address) for record in read_records(company)]
    assert (len(addresses), addresses) == (6, sorted(addresses))
    company.run("resolve")


@pytest.mark.parametrize(
    ("other", "is_signed", "locks", "named"),
    [
        (PATCHED, False, False, APPROVALS),
        (PATCHED, True, False, APPROVALS),
        (PATCHED, True, True, APPROVALS),
        (REZIPPED, True, False, f"{APPROVALS}.sig"),
    ],
)
def test_resolve_names_the_conflict_and_writes_no_approval(company, other, is_signed, locks, named):
    company.adopt(REZIPPED, PATCHED)
    approve_on_branch(company, PATCHED, NEW, is_signed=is_signed, locks=locks)
    approve_on_branch(company, other, NEWEST, is_signed=is_signed, locks=locks)
    with pytest.raises(subprocess.CalledProcessError):
        company.git("merge", "--no-edit", NEW)
    before = company.git("diff")

    result = company.run_text("resolve", "--write", expected=2)
    assert named in result.err
    assert "merge conflict" in result.err
    assert ("approve-sign" in result.err) is is_signed
    assert company.git("diff") == before
