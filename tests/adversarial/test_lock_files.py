"""Tests for malicious lock files: planted hashes, lookalike hosts and pathological syntax."""

from collections.abc import Callable, Mapping

import pytest
from adversarial.parties import Parties
from adversarial.scene import BOTH, MIB, Scene, entry, packages
from builders.thorough import THOROUGH
from servers.https import Respond

from lockwarden.demo.lockfile import LockEntry, render_demo_lock_file
from lockwarden.demo.world import Response

H1 = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
ZH = "zh:" + "ab" * 32


def test_planted_hashes_are_disowned_and_unexplained(scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    hostile = packages("widget", build="by nobody")["linux_amd64"]
    genuine = [text for package in release.packages.values() for text in package.hashes]
    scene.serve(release)
    scene.lock(entry(release, *genuine, *hostile.hashes))
    result = scene.check_main(expected=1)
    assert result.verdicts("widget") == dict.fromkeys(genuine, "confirmed") | {
        hostile.zh: "disowned",
        hostile.h1: "unexplained",
    }


def test_swapped_h1_is_unexplained_after_checking_all_platforms(scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release, *(package.zh for package in release.packages.values()), H1))
    result = scene.check(*BOTH, expected=1)
    assert result.verdicts("widget")[H1] == "unexplained"


MALFORMED_HASHES = (
    "zh:" + "AB" * 32,
    "zh:" + "a" * 63,
    "zh:" + "a" * 65,
    "zh:" + "\u0661" * 64,
    "zh:" + "\uff41" * 64,
    H1.removesuffix("="),
    H1.replace("+", "-").replace("/", "_"),
    f"{H1} ",
    f"h1: {H1[3:]}",
    "ZH:" + "ab" * 32,
    "H1:" + H1[3:],
    "h2:abc",
    "sha256:" + "ab" * 32,
)


def test_malformed_hash_is_reported_as_never_matching(scene: Scene) -> None:
    texts = {f"p{index:02}": text for index, text in enumerate(MALFORMED_HASHES)}
    address = "registry.example.test/acme"
    scene.lock(*(LockEntry(address=f"{address}/{name}", version="1.0.0", hashes=(texts[name],)) for name in texts))
    result = scene.check("--offline", expected=1)
    for name, text in texts.items():
        (row,) = result.provider(name)["hashes"]
        assert row["verdict"] == ("unexplained" if text.startswith(("zh:", "h1:")) else "unchecked"), text
        assert "can never match" in " ".join(row["reasons"]), text
        assert "error" in {problem["severity"] for problem in result.provider(name)["problems"]}, text


LOOK_ALIKES = {
    "cyrillic": ("registry.ex\u0430mple.test", "registry.xn--exmple-4nf.test"),
    "latin small capital": ("\u0280egistry.example.test", "xn--egistry-bmd.example.test"),
    "dashed": ("registry-example.test", "registry-example.test"),
    "another port": ("registry.example.test:8443", "registry.example.test:8443"),
    "trailing dot": ("registry.example.test.", "registry.example.test."),
    "long s": ("regi\u017ftry.example.test", "[non-normalized-provider-source-address]"),
    "upper case": ("Registry.example.test", "[non-normalized-provider-source-address]"),
    "zero width": ("registry\u200b.example.test", "registry<U+200B>.example.test"),
}
"""Hosts that resemble registry.example.test, and the text expected in the output."""


@pytest.mark.parametrize("kind", list(LOOK_ALIKES))
def test_lookalike_host_is_not_treated_as_real_host(scene: Scene, parties: Parties, kind: str) -> None:
    host, expected = LOOK_ALIKES[kind]
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(LockEntry(address=f"{host}/acme/widget", version="1.0.0", hashes=entry(release).hashes))
    result = scene.check_any(form="text")
    assert result.code == (2 if kind in ("long s", "upper case", "zero width") else 3)
    assert scene.requested_paths("/versions") == []
    assert expected in (result.err if result.code == 2 else result.out)


def test_international_host_is_shown_in_punycode(scene: Scene, parties: Parties) -> None:
    host = "\u0280egistry.example.test"
    release = parties.release("widget", host="xn--egistry-bmd.example.test")
    scene.serve(release)
    scene.lock(LockEntry(address=f"{host}/acme/widget", version="1.0.0", hashes=entry(release).hashes))
    result = scene.check_any(*BOTH, form="text")
    assert "xn--egistry-bmd.example.test" in result.out, result.out


def test_non_ascii_provider_name_is_reported_without_base(scene: Scene) -> None:
    scene.lock(LockEntry(address="registry.example.test/acme/w\u0456dget", version="1.0.0", hashes=(ZH,)))
    result = scene.check_any("--offline", form="text")
    assert result.code == 3, result.debug_output
    assert "[international-name]" in result.out
    assert "\u0456 is CYRILLIC SMALL LETTER BYELORUSSIAN-UKRAINIAN I" in result.out


SCALE = 10 if THOROUGH else 1
"""Multiplier for the input sizes. Even 1 is far beyond the recursion limit."""
PATHOLOGICAL_INPUTS: Mapping[str, Callable[[], str]] = {
    "deep lists": lambda: "a = " + "[" * 10_000 * SCALE,
    "deep blocks": lambda: "a {\n" * 5_000 * SCALE,
    "deep brackets": lambda: "a = " + "(" * 10_000 * SCALE + "1",
    "templates": lambda: 'a = "' + "${" * 5_000 * SCALE,
    "heredoc": lambda: "a = <<E\n" + "x\n" * 50_000 * SCALE,
    "one long line": lambda: (
        render_demo_lock_file([LockEntry(address="a.test/b/c", version="1.0.0", hashes=(ZH,))])
        + "# "
        + "x" * (10 * MIB)
    ),
    "NUL": lambda: "a = \0\n" * 10_000 * SCALE,
    "unterminated comment": lambda: "/*" * 100_000 * SCALE,
    "quotes": lambda: '"' * 100_000 * SCALE,
    "many mistakes": lambda: "provider {\n" * 20_000 * SCALE,
    "escapes": lambda: 'a = "' + "\\u0041" * 20_000 * SCALE,
    "operators": lambda: "a = " + "!-" * 100_000 + "1",
    "conditions": lambda: "a = " + "b ? " * 10_000 * SCALE,
    "too large": lambda: "#" * (33 * MIB),
}


MEASURED = ("one long line", "operators", "deep lists", "many mistakes", "too large")
"""The most expensive inputs, with the worst two first."""


@pytest.mark.parametrize("kind", [kind for kind in PATHOLOGICAL_INPUTS if kind not in MEASURED[:2]])
def test_pathological_input_is_rejected_with_bounded_output(scene: Scene, kind: str) -> None:
    scene.lock_file.write_text(PATHOLOGICAL_INPUTS[kind]())
    result = scene.check("--offline", form="text", expected=2)
    assert "error: " in result.err.splitlines()[0]
    assert len(result.out + result.err) < 200_000


@pytest.mark.parametrize("kind", MEASURED)
def test_pathological_input_stays_within_resource_limits(scene: Scene, kind: str) -> None:
    scene.lock_file.write_text(PATHOLOGICAL_INPUTS[kind]())
    result = scene.check_measured("--offline", form="text", expected=3 if kind == "one long line" else 2)
    assert len(result.out + result.err) < 200_000


@pytest.mark.parametrize(("providers", "hashes"), [(100, 30), (1, 2_000)])
def test_large_lock_file_stays_within_resource_limits(scene: Scene, providers: int, hashes: int) -> None:
    entries = [
        LockEntry(
            address=f"registry.example.test/acme/p{number}",
            version="1.0.0",
            hashes=tuple(f"zh:{number:08x}{index:056x}" for index in range(hashes)),
        )
        for number in range(providers)
    ]
    scene.lock(*entries)
    result = scene.check_measured("--offline", expected=3)
    rows = [row for provider in result.report["lock_files"][0]["providers"] for row in provider["hashes"]]
    assert len(rows) == providers * hashes


@pytest.mark.parametrize("change", ["changed", "replaced", "removed", "link swapped", "folder"])
def test_concurrently_modified_lock_file_is_not_overwritten(scene: Scene, parties: Parties, change: str) -> None:
    release = parties.release("widget")
    scene.lock(entry(release, release.packages["linux_amd64"].zh))
    modified = b"# somebody else's\n" + scene.lock_file.read_bytes()
    other = scene.folder.parent / "other"
    other.write_bytes(modified)
    if change == "link swapped":
        real = scene.folder.parent / "real"
        scene.lock_file.rename(real)
        scene.lock_file.symlink_to(real)

    def modify() -> None:
        match change:
            case "changed":
                scene.lock_file.write_bytes(modified)
            case "replaced":
                other.replace(scene.lock_file)
            case "removed":
                scene.lock_file.unlink()
            case "link swapped":
                scene.lock_file.unlink()
                scene.lock_file.symlink_to(other)
            case _:
                scene.lock_file.unlink()
                scene.lock_file.mkdir()

    def modify_during_audit(respond: Respond) -> Respond:
        pending = [modify]

        def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
            if path.endswith("SHA256SUMS") and pending:
                pending.pop()()
            return respond(host, path, headers)

        return handle

    scene.serve(release, through=modify_during_audit)
    result = scene.run("lock", *BOTH)
    assert result.code == 2
    if change in ("changed", "replaced", "link swapped"):
        assert scene.lock_file.read_bytes() == modified
    assert "hint: " in result.err + result.out
    assert [path.name for path in scene.folder.iterdir() if path.suffix == ".tmp"] == []
