"""Tests for hashes that belong to another version or provider."""

from dataclasses import replace

from adversarial.committed import BASE, Commit, message
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, entry, packages
from builders.three_providers import HOST

from lockwarden.demo.lockfile import render_demo_lock_file


def test_version_bump_with_old_hashes_fails_even_offline(scene: Scene, parties: Parties, commit: Commit) -> None:
    old, new = parties.release("widget"), parties.release("widget", version="1.1.0")
    scene.serve(old, new)
    scene.lock(entry(old))
    commit()
    scene.lock(replace(entry(old), version="1.1.0"))
    for args in ((), ("--offline",)):
        result = scene.check(*BASE, *args, expected=1)
        detail = message(result, "widget", "hashes-of-another-version")
        assert "4 of 4 hashes belong to 1.0.0, as locked at HEAD" in detail
        reasons = [text for row in result.provider("widget")["hashes"] if row["locked"] for text in row["reasons"]]
        assert "this hash belongs to version 1.0.0, as locked at HEAD" in reasons
        assert not any("remove this hash" in text for text in reasons)
    sibling = scene.folder / "beside"
    sibling.mkdir()
    (sibling / ".terraform.lock.hcl").write_text(render_demo_lock_file([entry(old)]))
    offline = scene.run("check", ".", "beside", "--offline", "--format", "json")
    assert offline.code == 1
    assert "hashes-of-another-version" in offline.codes("widget")
    # Querying the origin registry shows which of the two entries is wrong.
    online = scene.run("check", ".", "beside", "--no-base", "--platform", "all", "--format", "json")
    assert "hashes belong to 1.0.0, as locked in " in message(online, "widget", "hashes-of-another-version")
    assert "two versions" not in online.out
    correct_entry = online.report["lock_files"][1]["providers"][0]
    assert {row["verdict"] for row in correct_entry["hashes"]} == {"confirmed"}


def test_suggested_fix_replaces_old_hashes(scene: Scene, parties: Parties, commit: Commit) -> None:
    old, new = parties.release("widget"), parties.release("widget", version="1.1.0")
    scene.serve(old, new)
    scene.lock(entry(old))
    commit()
    scene.lock(replace(entry(old), version="1.1.0"))
    check = scene.check(*BASE, expected=1)
    (problem,) = (
        problem for problem in check.provider("widget")["problems"] if problem["code"] == "hashes-of-another-version"
    )
    assert "`lockwarden fix`" in problem["hint"]
    result = scene.run("fix")
    assert result.code == 0, result.out + result.err
    check = scene.check(*BASE, expected=0)
    assert {row["verdict"] for row in check.provider("widget")["hashes"]} == {"confirmed"}


def test_old_hashes_are_detected_from_git_history(scene: Scene, parties: Parties, commit: Commit) -> None:
    old, current = parties.release("widget"), parties.release("widget", version="1.1.0")
    for release in (old, current):
        scene.lock(entry(release))
        commit()
    wrong = replace(entry(old), version="1.2.0")
    scene.lock(wrong)
    detail = message(scene.check(*BASE, "--offline", expected=1), "widget", "hashes-of-another-version")
    assert "4 of 4 hashes belong to 1.0.0, as locked in the Git history of HEAD" in detail
    # This also applies to a new lock file, unless it locks the version that the hashes belong to.
    for version, codes in (("1.2.0", {"hashes-of-another-version"}), ("1.0.0", set[str]())):
        scene.lock(entry(current))
        sibling = scene.folder / "beside"
        sibling.mkdir(exist_ok=True)
        (sibling / ".terraform.lock.hcl").write_text(render_demo_lock_file([replace(wrong, version=version)]))
        result = scene.run("check", "beside", *BASE, "--offline", "--format", "json")
        assert result.codes("widget") - {"change-new-provider"} == codes, result.debug_output
        assert result.code == (1 if codes else 3)


def test_correcting_old_hashes_is_not_an_error(scene: Scene, parties: Parties, commit: Commit) -> None:
    old, new = parties.release("widget"), parties.release("widget", version="1.1.0")
    scene.serve(old, new)
    for lock_entry in (entry(old), replace(entry(old), version="1.1.0")):
        scene.lock(lock_entry)
        commit()
    scene.lock(entry(new))
    for args, expected in ((BASE, 0), ((*BASE, "--offline"), 3)):
        detail = message(scene.check(*args, expected=expected), "widget", "change-hashes-swapped")
        assert "removed hashes belong to 1.0.0, as locked in the Git history of HEAD" in detail
    # The replacement hashes are still verified, as after an upgrade.
    scene.lock(entry(new, *(package.h1 for package in packages("widget", build="theirs").values())))
    assert "unexplained" in scene.check(*BASE, expected=1).verdicts("widget").values()


def test_old_hashes_are_detected_from_cache(scene: Scene, parties: Parties) -> None:
    old, new = parties.release("widget"), parties.release("widget", version="1.1.0")
    scene.serve(old, new)
    scene.lock(entry(old))
    scene.check(*BOTH, expected=0)
    scene.lock(replace(entry(old), version="1.1.0"))
    for args in (("--offline",), BOTH):
        result = scene.check(*args, expected=1)
        detail = message(result, "widget", "hashes-of-another-version")
        assert f"4 of 4 hashes belong to 1.0.0, as seen on {HOST.partition(':')[0]}" in detail
        reasons = [row["reasons"][0] for row in result.provider("widget")["hashes"] if row["locked"]]
        assert all(reason.startswith("this hash belongs to version 1.0.0, as ") for reason in reasons)
    # --no-cache ignores earlier runs, but --fresh does not.
    assert "hashes-of-another-version" not in scene.check("--offline", "--no-cache", expected=3).codes("widget")
    assert "hashes-of-another-version" in scene.check(*BOTH, "--fresh", expected=1).codes("widget")
    # Correct hashes are not reported, and neither are old hashes once the cache is cleared.
    scene.lock(entry(new))
    assert scene.check("--offline", expected=3).codes("widget") == set()
    assert scene.run("cache", "--clear").code == 0
    scene.lock(replace(entry(old), version="1.1.0"))
    assert scene.check("--offline", expected=3).codes("widget") == set()


def test_restoring_hash_from_base_history_is_not_an_error(scene: Scene, parties: Parties, commit: Commit) -> None:
    release = parties.release("widget")
    linux, darwin = (release.packages[name] for name in ("linux_amd64", "darwin_arm64"))
    planted = packages("widget", build="theirs")["linux_amd64"].h1
    scene.serve(release)

    def lock(h1: str) -> None:
        scene.lock(entry(release, h1, linux.zh, darwin.zh))

    for package in (linux, darwin):
        lock(package.h1)
        commit()
    lock(linux.h1)
    result = scene.check(*BASE, "--offline", expected=3)
    assert "history of HEAD" in message(result, "widget", "change-hashes-swapped")
    # Commits in the change itself are not trusted history.
    lock(planted)
    commit()
    lock(linux.h1)
    commit()
    lock(planted)
    planted_result = scene.check("--base", "HEAD~2", "--offline", expected=1)
    assert "history" not in message(planted_result, "widget", "change-hashes-swapped")


def test_other_providers_hashes_are_identified_and_still_fail(scene: Scene, parties: Parties) -> None:
    widget, gadget = parties.release("widget"), parties.release("gadget", version="1.4.0")
    scene.serve(widget, gadget)
    gadget_hashes = [text for package in gadget.packages.values() for text in package.hashes]
    scene.lock(entry(widget, *gadget_hashes))
    alone = scene.check(*BOTH, expected=1)
    assert not any("belongs" in text for row in alone.provider("widget")["hashes"] for text in row["reasons"])
    sibling = scene.folder / "beside"
    sibling.mkdir()
    (sibling / ".terraform.lock.hcl").write_text(render_demo_lock_file([entry(gadget)]))
    two_files = scene.run("check", ".", "beside", *BOTH, "--format", "json")
    scene.lock(entry(widget, *gadget_hashes), entry(gadget))
    one_file = scene.check(*BOTH, expected=1)
    owner = f"this hash belongs to {gadget.address} 1.4.0"
    for result in (two_files, one_file):
        assert result.code == 1
        assert result.verdicts("widget") == alone.verdicts("widget")
        assert result.codes("widget") == alone.codes("widget")
        locked = [row for row in result.provider("widget")["hashes"] if row["locked"]]
        assert [row["reasons"][0].partition(",")[0] for row in locked] == [owner] * 4
        assert all("other provider" in row["reasons"][-1] for row in locked)
    assert result.codes("gadget") == set()
    assert set(result.confirmed("gadget")) == set(gadget_hashes)
    assert owner in scene.run("lock", *BOTH).out


def test_hash_planted_in_two_entries_is_not_attributed(scene: Scene, parties: Parties) -> None:
    widget, gadget = parties.release("widget"), parties.release("gadget")
    scene.serve(widget, gadget)
    planted = [text for package in packages("widget", build="theirs").values() for text in package.hashes]
    scene.lock(*(entry(release, *planted) for release in (widget, gadget)))
    result = scene.check(*BOTH, expected=1)
    for name in ("widget", "gadget"):
        assert not any("belongs" in text for row in result.provider(name)["hashes"] for text in row["reasons"])
