"""Detecting providers that are locked differently across the files in a run."""

from builders.reading import parse
from builders.reviews import HEADER, entry_text

from lockwarden.core.review.checks.drift import (
    Drift,
    DriftKind,
    find_drift,
    find_dual_registry_providers,
    sort_drift_by_severity,
)
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

ONE, TWO, THREE = (Hash(f"zh:{digit * 64}") for digit in "123")
LINUX, MAC = (Hash(f"h1:{letter * 43}=") for letter in "AE")
OTHER = "registry.opentofu.org/acme/other"


def make_lock(path: str, *blocks: str) -> LockFile:
    return parse((HEADER + "".join(blocks)).encode(), path=path)


def list_variants(drift: Drift) -> list[tuple[str, set[Hash], tuple[str, ...]]]:
    return [(str(variant.version), set(variant.hashes), variant.paths) for variant in drift.variants]


def test_single_or_identical_files_have_no_drift() -> None:
    assert find_drift([]) == ()
    assert find_drift([make_lock("a", entry_text(ONE), entry_text(TWO, address=OTHER))]) == ()
    assert find_drift([make_lock("a", entry_text(ONE, TWO)), make_lock("b", entry_text(ONE, TWO))]) == ()


def test_hash_order_constraints_and_other_providers_are_ignored() -> None:
    first = make_lock("a", entry_text(ONE, TWO, constraints="~> 1.0"))
    reordered = (
        entry_text(ONE, TWO).replace(f'"{ONE}"', '"x"').replace(f'"{TWO}"', f'"{ONE}"').replace('"x"', f'"{TWO}"')
    )
    assert find_drift([first, make_lock("b", reordered, entry_text(THREE, address=OTHER))]) == ()


def test_version_variants_are_sorted_newest_first() -> None:
    files = [
        make_lock("a", entry_text(ONE, version="1.9.0")),
        make_lock("b", entry_text(TWO, version="1.10.0")),
        make_lock("c", entry_text(ONE, version="1.9.0")),
    ]
    (drift,) = find_drift(files)
    assert list_variants(drift) == [("1.10.0", {TWO}, ("b",)), ("1.9.0", {ONE}, ("a", "c"))]
    assert [drift.find_missing_hashes(variant) for variant in drift.variants] == [frozenset(), frozenset()]


def test_hash_variants_list_their_missing_hashes() -> None:
    files = [
        make_lock("a", entry_text(ONE)),
        make_lock("b", entry_text(ONE, TWO)),
        make_lock("c", entry_text(ONE, TWO)),
        make_lock("d", entry_text(THREE)),
    ]
    (drift,) = find_drift(files)
    assert list_variants(drift) == [
        ("1.2.3", {ONE, TWO}, ("b", "c")),
        ("1.2.3", {ONE}, ("a",)),
        ("1.2.3", {THREE}, ("d",)),
    ]
    assert [drift.find_missing_hashes(variant) for variant in drift.variants] == [{THREE}, {TWO, THREE}, {ONE, TWO}]


def test_hashes_of_other_versions_are_not_missing() -> None:
    files = [make_lock("a", entry_text(ONE)), make_lock("b", entry_text(TWO, version="2.0.0"))]
    (drift,) = find_drift(files)
    assert all(not drift.find_missing_hashes(variant) for variant in drift.variants)


def test_build_metadata_distinguishes_versions() -> None:
    files = [make_lock("a", entry_text(ONE, version="1.0.0+a")), make_lock("b", entry_text(ONE, version="1.0.0+b"))]
    (drift,) = find_drift(files)
    assert {variant.version for variant in drift.variants} == {Version.parse("1.0.0+a"), Version.parse("1.0.0+b")}


def test_drift_is_sorted_by_address_and_searchable_by_path() -> None:
    files = [
        make_lock("a", entry_text(ONE, address=OTHER), entry_text(ONE, address="registry.opentofu.org/acme/b")),
        make_lock("b", entry_text(TWO, address=OTHER), entry_text(TWO, address="registry.opentofu.org/acme/b")),
    ]
    first, second = find_drift(files)
    assert [first.address, second.address] == [
        ProviderAddress.parse("registry.opentofu.org/acme/b"),
        ProviderAddress.parse(OTHER),
    ]
    variant = second.find_variant("b")
    assert variant is not None
    assert variant.hashes == {TWO}
    assert second.find_variant("elsewhere") is None


def classify_files(*files: LockFile) -> dict[str, tuple[DriftKind, ...]]:
    """Map each path to its drift kinds. Exactly one provider must have drifted."""
    (drift,) = find_drift(files)
    return {path: variant.kinds for variant in drift.variants for path in variant.paths}


def test_minority_version_is_flagged() -> None:
    files = [make_lock(name, entry_text(ONE, version="1.0.0")) for name in "abc"]
    assert classify_files(*files, make_lock("d", entry_text(ONE, version="2.0.0"))) == {
        "a": (),
        "b": (),
        "c": (),
        "d": (DriftKind.VERSION,),
    }


def test_newest_version_wins_a_tie() -> None:
    old, new = make_lock("a", entry_text(ONE, version="1.0.0")), make_lock("b", entry_text(ONE, version="2.0.0"))
    assert classify_files(old, new) == {"a": (DriftKind.VERSION,), "b": ()}


def test_minority_or_tied_checksums_are_flagged() -> None:
    lock_file, two, other = (make_lock(name, entry_text(hash_)) for name, hash_ in (("a", ONE), ("b", ONE), ("c", TWO)))
    assert classify_files(lock_file, two, other) == {"a": (), "b": (), "c": (DriftKind.CHECKSUMS,)}
    assert classify_files(lock_file, other) == {"a": (DriftKind.CHECKSUMS,), "c": (DriftKind.CHECKSUMS,)}


def test_h1_drift_alone_is_not_notable() -> None:
    files = [make_lock(name, entry_text(ONE, hash_)) for name, hash_ in (("a", LINUX), ("b", MAC))]
    (drift,) = find_drift(files)
    assert drift.kinds == (DriftKind.PLATFORMS,)
    assert not any(variant.is_notable for variant in drift.variants)
    files.append(make_lock("c", entry_text(TWO, LINUX)))
    (drift,) = find_drift(files)
    assert drift.kinds == (DriftKind.CHECKSUMS, DriftKind.PLATFORMS)
    assert [variant.paths for variant in drift.variants if variant.is_notable] == [("c",)]


def test_missing_checksums_are_not_a_mismatch() -> None:
    """Update bots write lock files without zh hashes, which do not contradict the other files."""
    no_zh, lock_file, mac = (
        make_lock(name, entry_text(*hashes))
        for name, hashes in (("a", [LINUX]), ("b", [ONE, LINUX]), ("c", [ONE, MAC]))
    )
    assert classify_files(no_zh, lock_file) == {"a": (DriftKind.NO_CHECKSUMS,), "b": ()}
    assert classify_files(no_zh, lock_file, mac) == {
        "a": (DriftKind.NO_CHECKSUMS,),
        "b": (),
        "c": (DriftKind.PLATFORMS,),
    }
    (drift,) = find_drift([no_zh, lock_file])
    assert not any(variant.is_notable for variant in drift.variants)
    two = make_lock("d", entry_text(TWO))
    assert classify_files(no_zh, lock_file, two) == {
        "a": (DriftKind.NO_CHECKSUMS,),
        "b": (DriftKind.CHECKSUMS,),
        "d": (DriftKind.CHECKSUMS,),
    }
    bare = make_lock("e", entry_text(MAC))
    assert classify_files(no_zh, bare) == {"a": (), "e": (DriftKind.PLATFORMS,)}


def test_drift_is_sorted_by_severity() -> None:
    third, fourth = "registry.opentofu.org/acme/zz", "registry.opentofu.org/acme/zzz"
    files = [
        make_lock(
            name,
            entry_text(ONE, h1),
            entry_text(zh, address=OTHER),
            entry_text(ONE, address=third, version=version),
            entry_text(LINUX, *extra, address=fourth),
        )
        for name, h1, zh, version, extra in (("a", LINUX, ONE, "1.0.0", []), ("b", MAC, TWO, "2.0.0", [ONE]))
    ]
    assert [drift.kinds[0] for drift in sort_drift_by_severity(find_drift(files))] == list(DriftKind)


def test_only_default_registries_count_as_dual_registry() -> None:
    opentofu, terraform, other = (
        f"{host}/acme/x" for host in ("registry.opentofu.org", "registry.terraform.io", "a.test")
    )
    files = [
        make_lock("a", entry_text(ONE, address=terraform), entry_text(ONE, address=other)),
        make_lock("b", entry_text(ONE, address=opentofu)),
        make_lock("c", entry_text(ONE, address=terraform)),
    ]
    (both,) = find_dual_registry_providers(files)
    assert both.locations == ((ProviderAddress.parse(opentofu), ("b",)), (ProviderAddress.parse(terraform), ("a", "c")))
    assert find_dual_registry_providers(files[:1]) == ()
