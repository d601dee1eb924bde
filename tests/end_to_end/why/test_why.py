"""`lockwarden why`, and the same summary in the TUI."""

import hashlib
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, list_hashes, render_entry
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, PLANTED_H1, Project, render_rule
from end_to_end.support.repositories.rule_changes import APPROVALS
from end_to_end.support.tui.live_review import POLICY, LiveRepository
from fakes.driver import Driver

from lockwarden.core.values import Hash, ProviderAddress

COMMENT = "# Key:    {}\n# Reason: Confirmed by phone\n# Author: Ada\n# Date:   2026-11-02\n"


@pytest.fixture
def repository(project: Project) -> LiveRepository:
    """Both roots lock the old release, whose key is pinned with a reason."""
    repository = LiveRepository.create(project, "old", "new, other key")
    repository.pin("old")
    comment_pin(repository, repository.fingerprint("old"))
    project.commit()
    return repository


def comment_pin(repository: LiveRepository, fingerprint: str) -> None:
    policy = repository.project.directory / POLICY
    policy.write_text(COMMENT.format(fingerprint) + policy.read_text())


def find_h1(project: Project, release: str = "old") -> str:
    (h1,) = (text for text in map(str, list_hashes(project.releases[release], [LINUX])) if text.startswith("h1:"))
    return h1


def run_why(project: Project, *arguments: str, expected: int = 0, root: str = "."):
    return project.lockwarden.run("why", *arguments, folder=project.directory / root, expected=expected)


def ask(project: Project, *arguments: str, **options) -> list[dict]:
    return run_why(project, *arguments, "--format=json", **options).report["answers"]


def test_confirmed_hash_is_traced_to_its_commit_and_its_pin(repository: LiveRepository) -> None:
    project, first = repository.project, repository.git("rev-parse", "HEAD~").strip()
    (answer,) = ask(project, find_h1(project)[:12], root="billing")
    assert (answer["status"], answer["platforms"], answer["confirmed_by_origin"]) == ("confirmed", [LINUX], True)
    assert {file["path"]: file["added_in"]["id"] for file in answer["lock_files"]} == {
        f"../billing/{LOCK_FILE}": first,
        f"../network/{LOCK_FILE}": first,
    }
    archive = project.releases["old"].packages[LINUX].archive
    assert answer["signed_hash"] == f"zh:{hashlib.sha256(archive).hexdigest()}"
    (key,) = answer["keys"]
    assert (key["fingerprint"], key["pinned_in"]) == (repository.fingerprint("old"), f"{POLICY} line 5")
    assert key["comment"] == {"reason": "Confirmed by phone", "author": "Ada", "date": "2026-11-02"}

    output = run_why(project, find_h1(project)).out
    assert len(output.splitlines()) == 7
    assert all(text in output for text in (first[:7], "billing and network", "Confirmed by phone", "not verified"))
    assert run_why(project, find_h1(project), "-v").out.count(repository.fingerprint("old")) >= 1


def test_comment_of_another_key_and_an_uncommitted_hash_are_not_quoted(repository: LiveRepository) -> None:
    project = repository.project
    repository.pin("new, other key", "old")
    comment_pin(repository, repository.fingerprint("old"))
    repository.lock("billing", "new, other key")
    (answer,) = ask(project, find_h1(project, "new, other key"))
    assert [(key["standing"], key["comment"]) for key in answer["keys"]] == [("pinned", None)]
    assert [file["added_in"] for file in answer["lock_files"]] == [None]


def test_other_findings_of_the_release_count_and_those_of_other_providers_do_not(repository: LiveRepository) -> None:
    project = repository.project
    gadget = project.releases["old gadget"]  # No source has it.
    project.write(
        {
            f"network/{LOCK_FILE}": project.render("old").replace(
                "provider", render_entry(gadget, list_hashes(gadget, [LINUX]), "") + "\nprovider", 1
            )
        }
    )
    assert [answer["findings"] for answer in ask(project, find_h1(project))] == [[]]
    assert not any("gadget" in request.path for request in project.server.journal.requests)

    repository.lock("billing", "old", PLANTED_H1)
    answers = ask(project, find_h1(project), expected=1)
    assert [(answer["status"], len(answer["lock_files"])) for answer in answers] == [("confirmed", 1)] * 2
    assert "unexplained" in [finding["code"] for finding in answers[0]["findings"]]

    (planted,) = ask(project, PLANTED_H1, expected=1)
    assert (planted["status"], planted["keys"], planted["signed_hash"]) == ("failed", [], None)
    assert planted["causes"]
    assert any("lockwarden fix billing" in hint for hint in planted["hints"])

    project.write({POLICY: render_rule("deny", 'reason = "advisory"')})
    (denied,) = ask(project, find_h1(project), "network", expected=1)
    assert [finding["code"] for finding in denied["findings"]] == ["provider-denied"]


def test_failing_hash_has_its_cause_once_and_counts_its_neighbours(repository: LiveRepository) -> None:
    project, planted = repository.project, [f"zh:{digit * 64}" for digit in "def"]
    repository.lock("billing", "old", PLANTED_H1, *planted)
    output = run_why(project, planted[0], expected=1).out
    assert output.count("not among the") == 1
    assert "error[disowned]: 2 other hashes" in output
    assert "error[unexplained]: 1 other hash " in output
    # Beside a confirmed hash, nothing else says what is wrong.
    assert PLANTED_H1 in run_why(project, find_h1(project), "billing", expected=1).out


def test_key_that_the_policy_does_not_pin_is_not_called_pinned(repository: LiveRepository) -> None:
    repository.lock("billing", "new, other key")
    (answer,) = ask(repository.project, find_h1(repository.project, "new, other key"), expected=1)
    assert answer["status"] == "failed"
    assert [(key["standing"], key["pinned_in"]) for key in answer["keys"]] == [("not pinned", None)]


def test_mirror_alone_or_no_source_proves_no_signature(repository: LiveRepository) -> None:
    project = repository.project
    project.publish(mirrored=["old"])
    project.write({POLICY: ""})
    project.commit()
    for root in ("billing", "network"):
        project.write({f"{root}/{LOCK_FILE}": project.render("old")})
    alone = run_why(project, find_h1(project), "--source", MIRROR_URL, expected=None).out.partition("Also")[0]
    assert "matches" in alone
    assert not any(word in alone for word in ("confirmed", "computed", "signed", "pinned"))

    (answer,) = ask(project, find_h1(project), "--offline", "--no-cache", expected=3)
    assert (answer["status"], answer["keys"], answer["confirmed_by"]) == ("unchecked", [], [])


def test_approved_hash_is_called_approved(repository: LiveRepository) -> None:
    project = repository.project
    repository.lock("billing", "old", PLANTED_H1)
    approval = (
        f'approval "{ADDRESS}" {{\nversion = "1.0.0"\nhashes = ["{PLANTED_H1}"]\nverdict = "different"\nby = "Ada"\n'
        'at = "2026-01-01T00:00:00Z"\nreason = "own \\u001b[2J build"\nuntil = "2999-01-01"\n}\n'
    )
    project.write({APPROVALS: approval})
    project.commit()
    (answer,) = ask(project, PLANTED_H1)
    assert (answer["status"], answer["keys"], answer["served_by"]) == ("approved", [], [])
    assert [answer["approval"][name] for name in ("by", "until", "verdict")] == ["Ada", "2999-01-01", "different"]

    output = run_why(project, PLANTED_H1, "-v").out
    assert f"✓ approved {PLANTED_H1}" in output
    assert not any(text in output for text in ("✗ unexplained", "\x1b"))


def test_hash_without_a_single_match_needs_no_request(repository: LiveRepository) -> None:
    project = repository.project
    assert find_h1(project) in run_why(project, "h1:", expected=2).out
    assert len(run_why(project, "h1:", "--format=json", expected=2).report["hashes"]) == 2
    run_why(project, find_h1(project), "missing", expected=2)
    run_why(project, PLANTED_H1, expected=1)
    project.write({"empty/README": ""})
    run_why(project, find_h1(project), "empty", expected=1)

    project.write({f"billing/{LOCK_FILE}": "provider {"})
    assert run_why(project, PLANTED_H1, "--format=json", expected=3).report["unreadable"] == [f"billing/{LOCK_FILE}"]
    run_why(project, PLANTED_H1, f"billing/{LOCK_FILE}", expected=3)
    for command in (["explain"], ["check", "--explain"]):
        result = project.lockwarden.run(*command, PLANTED_H1, folder=project.directory, expected=2)
        assert f"lockwarden why {PLANTED_H1}" in result.err
    assert not project.server.journal.requests


def test_tui_opens_a_hash_with_the_summary_and_copies_it(repository: LiveRepository) -> None:
    project, first = repository.project, repository.git("rev-parse", "HEAD~").strip()
    copied = []

    async def scenario(d: Driver) -> None:
        d.app.copy_to_clipboard = copied.append
        address = ProviderAddress.parse(ADDRESS)
        await d.select(address, Path("billing", LOCK_FILE))
        await d.select_hash(address, Hash(find_h1(project)))
        await d.press("enter")
        await d.until_shown("billing and network", first[:7], "Confirmed by phone")
        await d.press("Y")
        await d.until(lambda: copied)

    repository.open(scenario)
    # The TUI looks up the commit of the selected root only.
    expected = run_why(project, find_h1(project), "--no-cache").out.replace(first[:7], f"{first[:7]} in billing")
    assert copied == [expected.removesuffix("\n")]
