"""Fuzz targets for registry and network mirror responses: JSON documents and SHA256SUMS."""

import contextlib
import json
import re
from typing import Any

from fuzzing.oracle import ensure
from lockwarden.core.sources.protocols.discovery import find_providers_service
from lockwarden.core.sources.protocols.mirror_documents import read_archives, read_mirror_index
from lockwarden.core.sources.protocols.registry_documents import read_package_metadata, read_services, read_versions
from lockwarden.core.sources.registry.package_names import classify_file_name
from lockwarden.core.sources.registry.sums import SumsLine, read_sums
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

_GOOD_LINE = re.compile(rb"([0-9a-f]{64})  ([!-~]+)")
_HOST = Hostname.parse("registry.example.test")
_VERSION = Version.parse("1.2.3")


def sums(data: bytes) -> None:
    """Parse SHA256SUMS and check that every line is classified as a hash, invalid or blank."""
    parsed = read_sums(data)
    raw_lines = data.removeprefix(b"\xef\xbb\xbf").split(b"\n")
    raw_lines = raw_lines if raw_lines[-1] else raw_lines[:-1]
    numbers = (
        [line.number for line in parsed.lines] + [line.number for line in parsed.bad_lines] + [*parsed.blank_lines]
    )
    ensure(sorted(numbers) == list(range(1, len(raw_lines) + 1)), "every line is accounted for")
    by_number: dict[int, SumsLine] = {line.number: line for line in parsed.lines}
    for number, text in enumerate(raw_lines, start=1):
        if match := _GOOD_LINE.fullmatch(text):
            line = by_number.get(number)
            ensure(line is not None, "a plain line is read")
            if line is not None:
                ensure(line.hash.text == f"zh:{match[1].decode()}", "the hash is what stands there")
                ensure(line.raw_name == match[2].decode(), "the name is what stands there")
    for line in parsed.lines:
        ensure(line.hash.usable, "only hashes that can match come from a list")
        parsed.find_client_line(line.file_name)
        classify_file_name(line.file_name, type_name="widget", version=_VERSION)
    ensure((parsed.crash_line or 1) >= 1, "what is derived fits what was read")


def registry_json(data: bytes) -> None:
    """Parse the data as each kind of registry document."""
    with contextlib.suppress(BodyError, SourceError):
        find_providers_service(read_services(data), base="https://registry.example.test/", host=_HOST)
    try:
        versions = read_versions(data)
    except BodyError:
        pass
    else:
        ensure(set(versions.platforms) <= set(versions.versions), "platforms belong to listed versions")
    try:
        metadata = read_package_metadata(data)
    except BodyError:
        return
    ensure(len(metadata.keys) + metadata.surplus_keys >= len(metadata.keys), "no key goes uncounted")
    offered = _plain_packages(data)
    if offered is not None and not metadata.packages.parse_error:
        claimed = {str(claim.platform): {hash_.text for hash_ in claim.hashes} for claim in metadata.packages.claims}
        ensure(claimed == offered, "every hash of “packages” is read or its flaw is named")


def _plain_packages(data: bytes) -> dict[str, set[str]] | None:
    """Return the hashes in `packages` as `json` parses them, or None for an unusual document."""
    document = _plain_json(data)
    packages = document.get("packages") if isinstance(document, dict) else None
    if not isinstance(packages, dict) or not isinstance(document, dict):
        return None
    if any(name != "packages" and name.casefold() == "packages" for name in document):
        return None
    by_platform: dict[str, set[str]] = {}
    for platform, entry in packages.items():
        hashes = entry.get("hashes") if isinstance(entry, dict) and set(entry) == {"hashes"} else None
        if not isinstance(hashes, list) or not all(isinstance(hash_, str) for hash_ in hashes):
            return None
        by_platform[platform] = set(hashes)
    return by_platform


def mirror_json(data: bytes) -> None:
    """Parse the data as a mirror's version index and as its archive list."""
    try:
        index = read_mirror_index(data)
    except BodyError:
        pass
    else:
        ensure(not {str(version) for version in index.versions} & set(index.skipped), "a key is a version or is not")
    try:
        archives = read_archives(data)
    except BodyError:
        return
    document = _plain_json(data)
    if not isinstance(document, dict) or set(document) != {"archives"} or not isinstance(document["archives"], dict):
        return
    plain = document["archives"]
    ensure([archive.key for archive in archives] == list(plain), "every archive is kept")
    for archive in archives:
        entry = plain[archive.key]
        if isinstance(entry, dict) and set(entry) <= {"url", "hashes"} and isinstance(entry.get("hashes"), list):
            parsed = {hash_.text for hash_ in archive.hashes} | set(archive.malformed)
            ensure(parsed == {text or "" for text in entry["hashes"]}, "every listed text is kept as hash or malformed")
            ensure(all(Hash.parse(hash_.text) == hash_ for hash_ in archive.hashes), "a hash has a scheme")


def _plain_json(data: bytes) -> Any:
    """Parse with `json`. Return None for duplicate keys, escapes, non-ASCII text or invalid JSON."""

    def reject_duplicates(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        names = [name for name, _ in pairs]
        if len({name.casefold() for name in names}) != len(names):
            raise ValueError("a name comes twice")
        return dict(pairs)

    if not data.isascii() or b"\\" in data:
        return None
    try:
        return json.loads(data, object_pairs_hook=reject_duplicates)
    except ValueError, RecursionError:
        return None
