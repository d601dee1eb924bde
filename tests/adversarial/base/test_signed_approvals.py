"""Approvals added by a change apply only if they are signed by a key that the base policy trusts."""

from pathlib import Path

import pytest
from adversarial.changes import APPROVALS, FROM_CHANGE, LOCK, PLANTED, POLICY, ReviewRepo, approval_block, file_problems
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, SceneResult
from builders.document_signing import NAMESPACE, Minisigner, Signer, ed25519
from builders.three_providers import HOST

SIGNATURE = f"{APPROVALS}.sig"
ADA, MALLORY = ed25519(), ed25519(bytes(32))
ADA_APPROVAL = approval_block(by="Ada <ada@example.test>")
SIGNER_PREFIX = f'ada@example.test namespaces="{NAMESPACE}"'


def signer_policy(signer: Signer = ADA, providers: str = f"{HOST}/acme/*", extra: str = "") -> str:
    """Return a policy that lets `signer` sign approvals."""
    body = f'  scheme    = "sshsig"\n  owner     = "Ada Example"\n  providers = ["{providers}"]\n'
    return f'signing_key "{signer.fingerprint}" {{\n{body}{extra}}}\n'


def document(records: str = ADA_APPROVAL, serial: int = 6) -> str:
    return f'document {{\n  serial = {serial}\n  signer = "ada@example.test"\n}}\n\n{records}'


def signed(text: str, by: Signer = ADA, namespace: str = NAMESPACE) -> dict[str, str]:
    return {APPROVALS: text, SIGNATURE: by.over(text.encode(), namespace=namespace)}


@pytest.fixture
def repo(scene: Scene, parties: Parties) -> ReviewRepo:
    """A base that trusts Ada's key and has a signed approvals file, and a branch with a planted hash."""
    repo = ReviewRepo.of(scene, parties)
    repo.commit({LOCK: repo.lock(), POLICY: signer_policy(), **signed(document("", serial=5))})
    repo.branch()
    repo.commit({LOCK: repo.lock(PLANTED)})
    return repo


def assert_rejected(result: SceneResult, code: str) -> str:
    """Assert that the approval was rejected with `code`, and return the message."""
    assert result.code == 1, result.debug_output
    (row,) = [row for row in result.provider("widget")["hashes"] if row["hash"] == PLANTED]
    assert row["approval"] is None
    assert row["verdict"] == "unexplained"
    problems = file_problems(result)
    assert code in problems, problems
    assert "approvals-signed" not in problems
    return problems[code]["message"]


def test_signed_approval_applies_and_reports_name_signer(repo: ReviewRepo) -> None:
    assert repo.check().code == 1
    repo.commit(signed(document()))
    result = repo.check()
    assert result.code == 0, result.debug_output
    (row,) = [row for row in result.provider("widget")["hashes"] if row["hash"] == PLANTED]
    assert row["verdict"] == "unexplained", "what it is stays what it is"
    assert row["approval"]["signature"] == {
        "scheme": "sshsig",
        "signer": ADA.fingerprint,
        "owner": "Ada Example",
        "serial": 6,
        "rules": [f"{POLICY} line 1"],
    }
    assert {"scheme": "sshsig", "signer": ADA.fingerprint} in row["signed_by"]
    assert row["signed_by_gpg_key_ids"] == []
    problems = file_problems(result)
    assert problems["approvals-signed"]["severity"] == "note"
    assert not problems["proposed-standards"]["hint"], "nothing has to be merged first"
    files = result.report["lock_files"][0]["standards"]["approvals"]
    assert [(file["proposed"], file["signature"]["counts"]) for file in files] == [(False, True)] * 2
    for report_format in ("text", "markdown", "sarif"):
        out = repo.check(form=report_format).out
        assert out.count(ADA.fingerprint) >= 2, report_format
        assert "Ada Example" in out, report_format


def test_appended_unsigned_approval_is_rejected(repo: ReviewRepo) -> None:
    other = "h1:" + "A" * 43 + "="
    repo.commit({LOCK: repo.lock(PLANTED, other), **signed(document())})
    result = repo.check()
    assert result.code == 1, result.debug_output
    repo.commit({APPROVALS: document(ADA_APPROVAL + approval_block(other))})
    assert_rejected(repo.check(), "approvals-signature-bad")
    (repo.folder / SIGNATURE).unlink()
    assert APPROVALS in assert_rejected(repo.check(), "approvals-proposed")


def test_approval_for_other_provider_or_version_is_ignored(repo: ReviewRepo) -> None:
    for wrong in (ADA_APPROVAL.replace("acme/widget", "acme/gadget"), ADA_APPROVAL.replace('"1.0.0"', '"1.0.1"')):
        repo.commit(signed(document(wrong)))
        result = repo.check()
        assert result.code == 1, result.debug_output
        assert result.verdicts("widget")[PLANTED] == "unexplained"


def test_replayed_serial_is_rejected(repo: ReviewRepo) -> None:
    repo.commit(signed(document(serial=5)))
    assert "5, but must be higher than 5" in assert_rejected(repo.check(), "approvals-replayed")
    repo.commit(signed(document(serial=6)))
    assert repo.check().code == 0
    repo.on_main(signed(document("", serial=7)))
    assert "6, but must be higher than 7" in assert_rejected(repo.check(), "approvals-replayed")
    repo.on_main({APPROVALS: "# withdrawn by hand\n"})
    assert "must be higher than 7" in assert_rejected(repo.check(), "approvals-replayed"), (
        "the base's history remembers"
    )


@pytest.mark.parametrize("start", ["", "/* Only the parser finds this serial. */\n", f"/*\n{document('', 1)}*/\n"])
def test_highest_serial_counts_in_the_middle_of_the_history(repo: ReviewRepo, start: str) -> None:
    repo.on_main(signed(start + document("", serial=8)))
    repo.on_main(signed(document("", serial=99), by=MALLORY))
    repo.on_main(signed(document("invalid", serial=98)))
    repo.on_main(signed(start + document("", serial=6)))
    repo.on_main(signed(document("", serial=7)))
    for reused in (6, 8):
        repo.commit(signed(document(serial=reused)))
        assert "must be higher than 8" in assert_rejected(repo.check(), "approvals-replayed")
    repo.commit(signed(document(serial=9)))
    assert repo.check().code == 0


def test_deleting_the_signature_and_the_file_does_not_free_a_serial(repo: ReviewRepo) -> None:
    repo.git("switch", "-q", "main")
    for name in (SIGNATURE, APPROVALS):
        repo.git("rm", "-q", name)
        repo.commit()
    repo.git("switch", "-q", "-C", "topic")
    repo.commit({LOCK: repo.lock(PLANTED), **signed(document(serial=5))})
    assert "must be higher than 5" in assert_rejected(repo.check(), "approvals-replayed")


def test_replay_check_follows_all_merge_parents(repo: ReviewRepo) -> None:
    """`main` is fast-forwarded to a merge, so its old commits are no longer first parents."""
    repo.commit(signed(document(serial=6)))
    repo.on_main(signed(document("", serial=7)))
    repo.on_main({APPROVALS: "# withdrawn by hand\n"})
    repo.git("switch", "-q", "-c", "side", "main~2")
    repo.commit({"README": "a side"})
    repo.git("merge", "-q", "--no-edit", "main")
    repo.git("branch", "-q", "-f", "main", "side")
    repo.git("switch", "-q", "topic")
    assert "must be higher than 7" in assert_rejected(repo.check(), "approvals-replayed")


def test_shallow_clone_cannot_rule_out_replay(repo: ReviewRepo) -> None:
    """A signed serial in the available history is enough, since all earlier serials are lower."""
    repo.commit(signed(document(serial=6)))
    repo.on_main(signed(document("", serial=7)))
    repo.on_main({APPROVALS: "# withdrawn by hand\n"})
    boundary = repo.folder / ".git" / "shallow"
    before, tip = repo.git("rev-parse", "main~1", "main").split()
    boundary.write_text(f"{tip}\n")
    assert_rejected(repo.check(), "approvals-age-unknown")
    assert "[approvals-age-unknown]" in repo.check(form="text").out
    boundary.write_text(f"{before}\n")
    assert "6, but must be higher than 7" in assert_rejected(repo.check(), "approvals-replayed")
    repo.commit(signed(document(serial=8)))
    assert repo.check().code == 0


def test_signature_without_approvals_file_is_ignored(repo: ReviewRepo) -> None:
    (repo.folder / APPROVALS).unlink()
    repo.commit({LOCK: repo.lock()})
    result = repo.check()
    assert result.code == 0, result.debug_output
    assert {*file_problems(result)} == {"approvals-proposed", "proposed-standards", "requirements-incomplete"}
    assert {*file_problems(repo.check(base=""))} == {"requirements-incomplete"}


def test_unsigned_serial_does_not_block_later_approvals(repo: ReviewRepo) -> None:
    repo.on_main({APPROVALS: document("", serial=999)})
    repo.commit(signed(document(serial=6)))
    assert repo.check().code == 0


def test_wrong_namespace_key_or_content_is_rejected(repo: ReviewRepo) -> None:
    repo.commit(signed(document(), namespace="git"))
    assert "“git”" in assert_rejected(repo.check(), "approvals-signature-unusable")
    repo.commit(signed(document(), by=MALLORY))
    assert MALLORY.fingerprint in assert_rejected(repo.check(), "approvals-signer-unknown")
    changed = signed(document())
    repo.commit({**changed, APPROVALS: changed[APPROVALS].replace('"ours"', '"Ours"')})
    assert_rejected(repo.check(), "approvals-signature-bad")
    repo.commit({**changed, SIGNATURE: "-----BEGIN SSH SIGNATURE-----\n"})
    assert_rejected(repo.check(), "approvals-signature-unusable")
    repo.commit(signed(ADA_APPROVAL))
    assert "no `serial`" in assert_rejected(repo.check(), "approvals-signature-unusable")


def test_change_cannot_trust_its_own_key(repo: ReviewRepo) -> None:
    repo.commit({**signed(document(), by=MALLORY), POLICY: signer_policy() + signer_policy(MALLORY)})
    assert_rejected(repo.check(), "approvals-signer-unknown")


def test_out_of_scope_expired_or_revoked_key_is_rejected(repo: ReviewRepo) -> None:
    repo.commit(signed(document()))
    repo.on_main({POLICY: signer_policy(providers=f"{HOST}/other/*")})
    assert repo.check().code == 1
    repo.on_main({POLICY: signer_policy(extra='  not_after = "2020-01-01T00:00:00Z"\n')})
    assert "2020-01-01" in assert_rejected(repo.check(), "approvals-signer-not-valid")
    repo.on_main({POLICY: signer_policy() + f'approvals {{\n  revoked = ["{ADA.fingerprint}"]\n}}\n'})
    assert_rejected(repo.check(), "approvals-signer-not-valid")
    repo.on_main({POLICY: "# nobody any more\n"})
    assert repo.check().code == 1
    repo.on_main({POLICY: signer_policy()})
    assert repo.check().code == 0


def test_key_added_after_branching_applies_once_merged(scene: Scene, parties: Parties) -> None:
    forge = ReviewRepo.of(scene, parties)
    forge.commit({LOCK: forge.lock(), POLICY: signer_policy(MALLORY)})
    forge.branch()
    forge.commit({LOCK: forge.lock(PLANTED), **signed(document())})
    forge.on_main({POLICY: signer_policy()})
    assert_rejected(forge.check(), "approvals-signer-unknown")
    forge.git("merge", "-q", "-m", "main", "main")
    assert forge.check().code == 0


def test_allowed_signers_file_is_read_from_base(scene: Scene, parties: Parties) -> None:
    forge = ReviewRepo.of(scene, parties)
    signers = f"{SIGNER_PREFIX} {ADA.public}\n"
    policy = 'approvals {\n  allowed_signers = "keys/allowed"\n}\n'
    forge.commit({LOCK: forge.lock(), POLICY: policy, "keys/allowed": signers + "mallory@example.test\n"})
    forge.branch()
    forge.commit({LOCK: forge.lock(PLANTED), **signed(document())})
    result = forge.check()
    assert result.code == 0, result.debug_output
    assert "ada@example.test (SHA256:" in file_problems(result)["approvals-signed"]["message"]
    forge.commit({**signed(document(), by=MALLORY), "keys/allowed": f"{signers}{SIGNER_PREFIX} {MALLORY.public}\n"})
    assert_rejected(forge.check(), "approvals-signer-unknown")
    assert "line 2:" in file_problems(forge.check())["allowed-signers-void"]["message"]
    outside = forge.folder.parent / "own.hcl"
    outside.write_text(policy.replace("keys/allowed", f"{forge.folder.name}/keys/allowed"))
    result = forge.check_main("--policy", outside)
    assert result.code == 2
    assert "keys/allowed" in result.err


SIGNED_ONLY = "approvals {\n  signed = true\n}\n"


def test_policy_can_require_signed_approvals(scene: Scene, parties: Parties) -> None:
    forge = ReviewRepo.of(scene, parties)
    forge.commit({LOCK: forge.lock(PLANTED), APPROVALS: approval_block(), POLICY: signer_policy() + SIGNED_ONLY})
    forge.branch()
    forge.commit({"README": "more\n"})
    result = forge.check()
    assert result.code == 1, "one that the base has counts for nothing, unsigned"
    assert "1 approval" in file_problems(result)["approvals-not-signed"]["message"]
    assert forge.check(base="").code == 1, "nor one of one's own"
    forge.on_main({POLICY: signer_policy() + FROM_CHANGE.replace("true", "true\n  signed = true")})
    forge.git("merge", "-q", "-m", "main", "main")
    forge.commit({APPROVALS: approval_block() + "\n"})
    assert forge.check().code == 1, "nor one of the change, whoever may bring them"
    forge.commit(signed(document(approval_block(), serial=1)))
    assert forge.check().code == 0
    assert forge.check(base="").code == 0
    forge.on_main(signed(document(approval_block(), serial=1)))
    forge.commit({"README": "still more\n"})
    assert forge.check().code == 0


def test_policy_can_require_ssh_signature_for_every_hash(scene: Scene, parties: Parties) -> None:
    forge = ReviewRepo.of(scene, parties)
    requirement = f'require {{\n  providers  = ["{HOST}/acme/*"]\n  signatures = ["sshsig"]\n}}\n'
    forge.commit({LOCK: forge.lock(), POLICY: signer_policy() + requirement})
    forge.branch()
    forge.commit({"README": "more\n"})
    result = forge.check()
    assert result.code == 1
    assert "signature-required" in result.codes("widget")
    hashes = [text for package in forge.release.packages.values() for text in package.hashes]
    hash_list = '", "'.join(hashes)
    forge.commit({APPROVALS: approval_block(hash_list)})
    assert "signature-required" in forge.check(base="").codes("widget"), "a record that nobody signed is no signature"
    forge.commit(signed(document(approval_block(hash_list))))
    result = forge.check()
    assert result.code == 0, result.debug_output
    linux = forge.release.packages["linux_amd64"].hashes
    wrong_platform = approval_block('", "'.join(linux)).replace("  reason", '  platform = "darwin_arm64"\n  reason')
    forge.commit(
        signed(
            document(approval_block('", "'.join(hash_ for hash_ in hashes if hash_ not in linux)) + wrong_platform, 7)
        )
    )
    assert "signature-required" in forge.check().codes("widget"), "a record for another platform than the hash's"


def test_minisign_signatures_are_verified(scene: Scene, parties: Parties) -> None:
    forge, key = ReviewRepo.of(scene, parties), Minisigner()
    policy = f'signing_key "{key.public}" {{\n  scheme    = "minisign"\n  providers = ["{HOST}/acme/*"]\n}}\n'
    forge.commit({LOCK: forge.lock(), POLICY: policy})
    forge.branch()
    text = document(serial=1)
    forge.commit({LOCK: forge.lock(PLANTED), APPROVALS: text, f"{APPROVALS}.minisig": key.over(text.encode())})
    assert forge.check().code == 0
    forge.commit({f"{APPROVALS}.minisig": Minisigner(bytes(32)).over(text.encode())})
    assert_rejected(forge.check(), "approvals-signature-bad")


def test_symlinked_signature_is_rejected(repo: ReviewRepo) -> None:
    files = signed(document())
    repo.commit({APPROVALS: files[APPROVALS]})
    outside = repo.folder.parent / "signature"
    outside.write_text(files[SIGNATURE])
    (repo.folder / SIGNATURE).unlink()
    (repo.folder / SIGNATURE).symlink_to(outside)
    assert_rejected(repo.check(), "approvals-signature-unusable")


def test_approve_sign_output_works_with_check_and_init(scene: Scene, parties: Parties, tmp_path: Path) -> None:
    key = tmp_path / "id"
    key.write_bytes(ADA.private)
    key.chmod(0o600)
    forge = ReviewRepo.of(scene, parties)
    forge.commit({LOCK: forge.lock()})
    forge.branch()
    forge.commit({LOCK: forge.lock(PLANTED), APPROVALS: ADA_APPROVAL})
    assert scene.run("approve-sign", "--yes", "--key", key).code == 0
    assert forge.check().code == 1, "nobody has named the key"
    proposed = scene.run("init", *BOTH).out
    assert f'# signing_key "{ADA.fingerprint}"' in proposed
    assert '\nsigning_key "SHA256' not in proposed
    forge.commit()
    forge.on_main({POLICY: signer_policy()})
    result = forge.check()
    assert result.code == 0, result.debug_output
    assert scene.run("approve-sign", "--yes", "--key", key).code == 0
    assert forge.check().code == 0
    assert file_problems(forge.check())["approvals-signed"]["message"].count("serial = 2")
