"""Detecting providers that are locked differently across the files in a run."""

from __future__ import annotations

from builders.reading import parse
from builders.reviews import HEADER, entry_text

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.checks.drift import (
    Drift,
    DriftKind,
    find_drift,
    find_dual_registry_providers,
    sort_drift_by_severity,
)
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

ONE, TWO, THREE = (Hash(f"zh:{digit * 64}") for digit in "123")
LINUX, MAC = (Hash(f"h1:{letter * 43}=") for letter in "AE")
OTHER = "registry.opentofu.org/acme/other"


def lock_file(path: str, *blocks: str) -> LockFile:
    return parse((HEADER + "".join(blocks)).encode(), path=path)


def ways(drift: Drift) -> list[tuple[str, set[Hash], tuple[str, ...]]]:
    return [(str(variant.version), set(variant.hashes), variant.paths) for variant in drift.variants]


def test_one_file_cannot_drift_nor_can_files_that_lock_the_same() -> None:
    assert find_drift([]) == ()
    assert find_drift([lock_file("a", entry_text(ONE), entry_text(TWO, address=OTHER))]) == ()
    assert find_drift([lock_file("a", entry_text(ONE, TWO)), lock_file("b", entry_text(ONE, TWO))]) == ()


def test_neither_the_order_of_the_hashes_nor_constraints_nor_other_providers_make_a_difference() -> None:
    first = lock_file("a", entry_text(ONE, TWO, constraints="~> 1.0"))
    reordered = (
        entry_text(ONE, TWO).replace(f'"{ONE}"', '"x"').replace(f'"{TWO}"', f'"{ONE}"').replace('"x"', f'"{TWO}"')
    )
    assert find_drift([first, lock_file("b", reordered, entry_text(THREE, address=OTHER))]) == ()


def test_other_versions_drift_the_newest_first() -> None:
    files = [
        lock_file("a", entry_text(ONE, version="1.9.0")),
        lock_file("b", entry_text(TWO, version="1.10.0")),
        lock_file("c", entry_text(ONE, version="1.9.0")),
    ]
    (drift,) = find_drift(files)
    assert ways(drift) == [("1.10.0", {TWO}, ("b",)), ("1.9.0", {ONE}, ("a", "c"))]
    assert [drift.find_missing_hashes(variant) for variant in drift.variants] == [frozenset(), frozenset()]


def test_other_hashes_of_one_version_drift_and_tell_what_each_lacks() -> None:
    files = [
        lock_file("a", entry_text(ONE)),
        lock_file("b", entry_text(ONE, TWO)),
        lock_file("c", entry_text(ONE, TWO)),
        lock_file("d", entry_text(THREE)),
    ]
    (drift,) = find_drift(files)
    assert ways(drift) == [("1.2.3", {ONE, TWO}, ("b", "c")), ("1.2.3", {ONE}, ("a",)), ("1.2.3", {THREE}, ("d",))]
    assert [drift.find_missing_hashes(variant) for variant in drift.variants] == [{THREE}, {TWO, THREE}, {ONE, TWO}]


def test_what_other_versions_have_is_not_lacking() -> None:
    files = [lock_file("a", entry_text(ONE)), lock_file("b", entry_text(TWO, version="2.0.0"))]
    (drift,) = find_drift(files)
    assert all(not drift.find_missing_hashes(variant) for variant in drift.variants)


def test_metadata_makes_another_version() -> None:
    files = [lock_file("a", entry_text(ONE, version="1.0.0+a")), lock_file("b", entry_text(ONE, version="1.0.0+b"))]
    (drift,) = find_drift(files)
    assert {variant.version for variant in drift.variants} == {Version.parse("1.0.0+a"), Version.parse("1.0.0+b")}


def test_providers_are_in_the_order_of_a_lock_file_and_each_file_finds_its_way() -> None:
    files = [
        lock_file("a", entry_text(ONE, address=OTHER), entry_text(ONE, address="registry.opentofu.org/acme/b")),
        lock_file("b", entry_text(TWO, address=OTHER), entry_text(TWO, address="registry.opentofu.org/acme/b")),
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


def stands_out(*files: LockFile) -> dict[str, tuple[DriftKind, ...]]:
    """Map each path to its drift kinds. Exactly one provider must have drifted."""
    (drift,) = find_drift(files)
    return {path: variant.kinds for variant in drift.variants for path in variant.paths}


def test_of_versions_the_files_stand_out_that_have_another_one_than_most() -> None:
    files = [lock_file(name, entry_text(ONE, version="1.0.0")) for name in "abc"]
    assert stands_out(*files, lock_file("d", entry_text(ONE, version="2.0.0"))) == {
        "a": (),
        "b": (),
        "c": (),
        "d": (DriftKind.VERSION,),
    }


def test_of_versions_that_equally_many_have_the_newest_is_usual() -> None:
    old, new = lock_file("a", entry_text(ONE, version="1.0.0")), lock_file("b", entry_text(ONE, version="2.0.0"))
    assert stands_out(old, new) == {"a": (DriftKind.VERSION,), "b": ()}


def test_of_checksums_the_files_stand_out_that_have_others_than_most_and_all_where_there_is_no_majority() -> None:
    one, two, other = (lock_file(name, entry_text(hash_)) for name, hash_ in (("a", ONE), ("b", ONE), ("c", TWO)))
    assert stands_out(one, two, other) == {"a": (), "b": (), "c": (DriftKind.CHECKSUMS,)}
    assert stands_out(one, other) == {"a": (DriftKind.CHECKSUMS,), "c": (DriftKind.CHECKSUMS,)}


def test_h1_hashes_alone_are_ordinary() -> None:
    files = [lock_file(name, entry_text(ONE, hash_)) for name, hash_ in (("a", LINUX), ("b", MAC))]
    (drift,) = find_drift(files)
    assert drift.kinds == (DriftKind.PLATFORMS,)
    assert not any(variant.is_notable for variant in drift.variants)
    files.append(lock_file("c", entry_text(TWO, LINUX)))
    (drift,) = find_drift(files)
    assert drift.kinds == (DriftKind.CHECKSUMS, DriftKind.PLATFORMS)
    assert [variant.paths for variant in drift.variants if variant.is_notable] == [("c",)]


def test_a_file_without_checksums_has_none_that_differ() -> None:
    """Update bots write lock files without zh hashes, which do not contradict the other files."""
    no_zh, one, mac = (
        lock_file(name, entry_text(*hashes))
        for name, hashes in (("a", [LINUX]), ("b", [ONE, LINUX]), ("c", [ONE, MAC]))
    )
    assert stands_out(no_zh, one) == {"a": (DriftKind.NO_CHECKSUMS,), "b": ()}
    assert stands_out(no_zh, one, mac) == {
        "a": (DriftKind.NO_CHECKSUMS,),
        "b": (),
        "c": (DriftKind.PLATFORMS,),
    }
    (drift,) = find_drift([no_zh, one])
    assert not any(variant.is_notable for variant in drift.variants)
    two = lock_file("d", entry_text(TWO))
    assert stands_out(no_zh, one, two) == {
        "a": (DriftKind.NO_CHECKSUMS,),
        "b": (DriftKind.CHECKSUMS,),
        "d": (DriftKind.CHECKSUMS,),
    }
    bare = lock_file("e", entry_text(MAC))
    assert stands_out(no_zh, bare) == {"a": (), "e": (DriftKind.PLATFORMS,)}


def test_the_loudest_drift_is_told_first() -> None:
    third, fourth = "registry.opentofu.org/acme/zz", "registry.opentofu.org/acme/zzz"
    files = [
        lock_file(
            name,
            entry_text(ONE, h1),
            entry_text(zh, address=OTHER),
            entry_text(ONE, address=third, version=version),
            entry_text(LINUX, *extra, address=fourth),
        )
        for name, h1, zh, version, extra in (("a", LINUX, ONE, "1.0.0", []), ("b", MAC, TWO, "2.0.0", [ONE]))
    ]
    assert [drift.kinds[0] for drift in sort_drift_by_severity(find_drift(files))] == list(DriftKind)


def test_a_provider_under_both_default_registries_is_found_once_and_no_other_host_counts() -> None:
    opentofu, terraform, other = (
        f"{host}/acme/x" for host in ("registry.opentofu.org", "registry.terraform.io", "a.test")
    )
    files = [
        lock_file("a", entry_text(ONE, address=terraform), entry_text(ONE, address=other)),
        lock_file("b", entry_text(ONE, address=opentofu)),
        lock_file("c", entry_text(ONE, address=terraform)),
    ]
    (both,) = find_dual_registry_providers(files)
    assert both.locations == ((ProviderAddress.parse(opentofu), ("b",)), (ProviderAddress.parse(terraform), ("a", "c")))
    assert find_dual_registry_providers(files[:1]) == ()
