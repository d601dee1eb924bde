"""The known failures, by promise and cause. Each value explains the fault. Remove an entry when you fix it."""

EXPECTED_FAILURES: dict[tuple[int, str], str] = {
    (1, "a root lost its lock file"): "a move that leaves the lock file behind is only a warning",
    (1, "`init` cannot install a package"): "a mirror that lacks the version is only a warning",
    (2, "a new namespace left its pin without a warning"): "pins are compared only across registries",
    (2, "CI did not warn about the signer"): "signers that cannot be compared get no warning",
    (2, "a foreign package passed without a warning"): "the old signature's issuer is ignored",
    (3, "a locked release escapes a ban"): "a nested policy hides the top one's ban",
    (3, "a root without a lock file escapes a ban"): "bans apply only to lock files",
    (3, "a root left a rule's reach"): "a moved root's policies are not compared",
    (4, "a hint asks for a pin that changes nothing"): "hints ignore the pins on main and in the change",
    (4, "no hint names an action"): "an ignored clone stops CI, and some hints name no command",
    (5, "the hook blocks a merge of main that CI passes"): "the hook judges main's entries",
    (5, "the hook exits 0 and CI exits 2"): "an ignored clone stops CI",
    (5, "the hook exits 1 and CI exits 0"): "the hook verifies unchanged entries",
    (5, "the hook exits 3 and CI exits 0"): "the hook verifies unchanged entries",
    (6, "a command wrote in another repository"): "implied recursion enters other repositories",
}
