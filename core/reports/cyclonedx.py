"""Render an SBOM in CycloneDX 1.6 JSON.

The same inputs give the same bytes, so the document has no timestamp, and its serial number is derived from its
content. Facts that CycloneDX has no field for are properties. Their names and values are listed in
docs/reports.md and must not change.
"""

import hashlib
import re
import uuid
from collections.abc import Iterable, Iterator, Sequence
from typing import Final
from urllib.parse import quote

from lockwarden.core.reports.model.json_text import Json, format_json
from lockwarden.core.reports.model.release_groups import format_root
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.listing.inventory import InventoryRelease, PackageContents
from lockwarden.core.values.go_builds import GoBuild, GoModule
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.text.amounts import summarize_names

_DISCLAIMER: Final = "Each provider's executable declares its own Go modules. Lockwarden does not verify that list."
_GO_RELEASE: Final = re.compile(r"(?P<minor>\d+\.\d+)(?P<patch>\.\d+)?(?:(?P<stage>beta|rc)(?P<number>\d+))?", re.ASCII)
_MAX_VERSION_LENGTH: Final = 1024
"""The schema's limit."""
_ROOT: Final = {"type": "application", "bom-ref": "configuration", "name": "infrastructure-configuration"}
"""Stands for the checked roots. The name of the checkout's directory would differ between machines."""

_Property = tuple[str, str]


def render_cyclonedx(
    result: RunResult, inventory: Sequence[InventoryRelease], *, version: str, skipped_unlocked: Sequence[str] = ()
) -> str:
    """`skipped_unlocked` are the roots without a lock file that `--affected-only` left out of `result`."""
    libraries: dict[str, Json] = {}
    dependencies: list[Json] = []
    # In CycloneDX, an empty list would claim that a component has no dependencies.
    if inventory:
        dependencies.append({"ref": _ROOT["bom-ref"], "dependsOn": list(map(_identify_release, inventory))})
    for release in inventory:
        used = {library["bom-ref"]: library for build in release.builds for library in _list_libraries(build)}
        libraries |= used
        if used:
            dependencies.append({"ref": _identify_release(release), "dependsOn": sorted(used)})

    missing_roots = list(_describe_missing_roots(result, skipped_unlocked))
    properties = [*_describe_run(result), *missing_roots]
    content = {
        "version": 1,
        "metadata": {
            "tools": {"components": [{"type": "application", "name": "lockwarden", "version": version}]},
            "component": _ROOT,
            "properties": _format_properties(properties),
        },
        "components": [*map(_format_release, inventory), *(libraries[ref] for ref in sorted(libraries))],
        "dependencies": dependencies,
        "compositions": list(_list_gaps(inventory, lacks_roots=bool(missing_roots))),
    }
    header = {
        "$schema": "http://cyclonedx.org/schema/bom-1.6.schema.json",
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "serialNumber": _derive_serial_number(content),
    }
    return format_json(header | content)


def _derive_serial_number(content: Json) -> str:
    digest = hashlib.sha256(format_json(content).encode(errors="surrogatepass")).hexdigest()
    return uuid.uuid5(uuid.NAMESPACE_URL, f"sha256:{digest}").urn


def _describe_run(result: RunResult) -> Iterator[_Property]:
    yield "note", _DISCLAIMER
    yield "exit-code", str(int(result.exit_code))
    for file in result.rule_files:
        yield from (
            (f"rules:{problem.code}", "; ".join((problem.message, *problem.details))) for problem in file.problems
        )


def _describe_missing_roots(result: RunResult, skipped_unlocked: Sequence[str]) -> Iterator[_Property]:
    yield from (("unreadable-lock-file", file.path) for file in result.files if file.unreadable)
    yield from (("unlocked-root", root.path) for root in result.unlocked_roots)
    yield from (("unlocked-root", path) for path in skipped_unlocked)
    if result.skipped_roots:
        yield "skipped-roots", str(result.skipped_roots)


def _list_gaps(inventory: Sequence[InventoryRelease], *, lacks_roots: bool) -> Iterator[Json]:
    """Say what the SBOM lacks. It never claims to be complete, because executables declare their own contents."""
    if lacks_roots:
        yield {"aggregate": "incomplete"}
    if partly_read := [_identify_release(release) for release in inventory if release.has_other_executables]:
        yield {"aggregate": "incomplete", "dependencies": partly_read}
    if unread := [_identify_release(release) for release in inventory if release.has_unread_packages]:
        yield {"aggregate": "unknown", "dependencies": unread}


def _identify_release(release: InventoryRelease) -> str:
    return f"{release.address}@{release.version}"


def _format_release(release: InventoryRelease) -> Json:
    # An h1 is not the digest of any file, so it appears only among the properties.
    digests = dict.fromkeys(hash_.value for _, hash_ in release.hashes if hash_.scheme == ZH)
    return {
        "type": "application",
        "bom-ref": _identify_release(release),
        "name": str(release.address),
        "version": str(release.version)[:_MAX_VERSION_LENGTH],
        "hashes": [{"alg": "SHA-256", "content": digest} for digest in digests],
        "properties": _format_properties(_describe_release(release)),
    }


def _describe_release(release: InventoryRelease) -> Iterator[_Property]:
    yield "check", release.result.value
    yield "contents", _classify_contents(release)
    yield from (("root", format_root(path)) for path in release.lock_files)
    yield from (("signer", signer) for signer in release.signers)
    yield from ((f"hash:{platform}", hash_.text) for platform, hash_ in release.hashes)
    for package in release.packages:
        yield from _describe_package(package)


def _classify_contents(release: InventoryRelease) -> str:
    if release.has_all_contents:
        return "declared"
    if release.builds:
        return "partial"
    return "unknown"


def _describe_package(package: PackageContents) -> Iterator[_Property]:
    platform, build = package.platform, package.build
    if not isinstance(build, GoBuild):
        yield f"not-read:{platform}", package.omission
        return
    yield f"read:{platform}", str(package.h1)
    if build.other_executables:
        yield (
            f"not-read:{platform}",
            f"the package has other executables: {summarize_names(build.other_executables, 5)}",
        )
    # The main module is no component, because its version rarely matches the release and would mislead a scanner.
    if build.main_module:
        yield f"main-module:{platform}", build.main_module
    if build.commit:
        yield f"commit:{platform}", build.commit


def _list_libraries(build: GoBuild) -> Iterator[Json]:
    yield _format_library("stdlib", _convert_go_version(build.go_version))
    yield from map(_format_module, build.modules)


def _convert_go_version(go_version: str) -> str:
    """Return the semantic version that Go's advisories use, such as 1.21.0-rc.2. A development toolchain has none."""
    match = _GO_RELEASE.match(go_version)
    if match is None:
        return ""
    version = match["minor"] + (match["patch"] or ".0")
    if match["stage"]:
        return f"{version}-{match['stage']}.{match['number']}"
    return version


def _format_module(module: GoModule) -> Json:
    """Describe the code that was compiled. Advisories for a replaced module need not apply to its replacement."""
    compiled = module.compiled
    if compiled.has_version:
        library = _format_library(compiled.path, compiled.version)
    else:
        library = _format_library(module.path, "")  # A directory has neither a version nor a meaningful name.
    if module.replacement is not None:
        original = f"{module.path}@{module.version}"
        library["bom-ref"] += f" replacing {quote(original, safe='/@')}"
        library["properties"] = _format_properties([("replaces", original)])
    return library


def _format_library(path: str, version: str) -> Json:
    # Go module paths are case-sensitive, and so are the names in advisories.
    package_url = f"pkg:golang/{quote(path)}"
    if not version:
        # With a package URL but no version, a scanner may report every advisory that the module ever had.
        return {"type": "library", "bom-ref": f"{package_url} unversioned", "name": path}
    package_url += f"@{quote(version, safe='')}"
    version = version[:_MAX_VERSION_LENGTH]
    return {"type": "library", "bom-ref": package_url, "name": path, "version": version, "purl": package_url}


def _format_properties(properties: Iterable[_Property]) -> list[Json]:
    return [{"name": f"lockwarden:{name}", "value": value} for name, value in dict.fromkeys(properties)]
