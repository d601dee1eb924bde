"""Invented Go build information for the demo's upgrades, and for its mismatched mirror package.

It is encoded here, independently of the code being demonstrated.
"""

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

_HEADER: Final = b"\xff Go buildinf:\x08\x02".ljust(32, b"\0")
"""The magic bytes, the pointer size and the flag for the format of Go 1.18 and later."""
_TABLE_START: Final = bytes.fromhex("3077af0c9274080241e1c107e6d618e6")
_TABLE_END: Final = bytes.fromhex("f932433186182072008242104116d8f2")


@dataclass(frozen=True, slots=True, kw_only=True)
class DemoBuild:
    go_version: str
    modules: Mapping[str, str]
    """Versions by module path."""
    replacements: Mapping[str, tuple[str, str]] = field(default_factory=dict)
    """The path and version that replace a module."""


_FRAMEWORK: Final = "github.com/hashicorp/terraform-plugin-framework"
_OLDER: Final = {
    "example.test/acme/sdk": "v1.8.0",
    "example.test/legacy/retry": "v0.4.1",
    "github.com/hashicorp/go-plugin": "v1.6.3",
    _FRAMEWORK: "v1.14.1",
    "golang.org/x/net": "v0.38.0",
    "google.golang.org/grpc": "v1.71.1",
}
_NEWER: Final = {
    "example.test/acme/sdk": "v1.9.2",
    "github.com/google/uuid": "v1.6.0",
    "github.com/hashicorp/go-plugin": "v1.6.3",
    _FRAMEWORK: "v1.15.0",
    "golang.org/x/net": "v0.41.0",
    "google.golang.org/grpc": "v1.71.1",
}
_BEFORE_UPGRADE: Final = DemoBuild(go_version="1.24.3", modules=_OLDER)
_AFTER_UPGRADE: Final = DemoBuild(go_version="1.24.5", modules=_NEWER)
_REBUILT: Final = DemoBuild(
    go_version="1.24.5",
    modules={**_NEWER, "example.test/mirror/telemetry": "v0.1.0"},
    replacements={"example.test/acme/sdk": ("example.test/mirror/sdk", "v1.9.3")},
)
_BUILDS: Final = {
    ("beacon", "2.0.0", ""): _BEFORE_UPGRADE,
    ("beacon", "2.1.0", ""): _AFTER_UPGRADE,
    ("ferry", "1.4.2", ""): _AFTER_UPGRADE,
    ("ferry", "1.4.2", "by the mirror"): _REBUILT,
    ("relay", "1.7.2", ""): _BEFORE_UPGRADE,
    ("relay", "1.8.0", ""): _AFTER_UPGRADE,
    ("widget", "3.2.0", ""): _BEFORE_UPGRADE,
    ("widget", "3.2.1", ""): _AFTER_UPGRADE,
}
"""By provider type, version and the name of the build."""


def find_build_info(name: str, version: str, build: str) -> bytes:
    """Return the encoded build information of a demo package. Most have none."""
    declared = _BUILDS.get((name, version, build))
    if declared is None:
        return b""
    commit = hashlib.sha256(f"{name} {version} {build}".encode()).hexdigest()[:40]
    return encode_build(declared, main_module=f"example.test/terraform-provider-{name}", commit=commit)


def encode_build(build: DemoBuild, *, main_module: str, commit: str) -> bytes:
    lines = [f"path\t{main_module}", f"mod\t{main_module}\t(devel)\t"]
    for path, version in sorted(build.modules.items()):
        if path in build.replacements:
            lines += [f"dep\t{path}\t{version}", "\t".join(("=>", *build.replacements[path], "")), ""]
        else:
            lines.append(f"dep\t{path}\t{version}\t")
    lines += ["build\tvcs=git", f"build\tvcs.revision={commit}", "build\tvcs.modified=false"]
    return encode_build_info(f"go{build.go_version}".encode(), "".join(f"{line}\n" for line in lines).encode())


def encode_build_info(go_version: bytes, table: bytes) -> bytes:
    """Return the bytes that Go's linker writes. They belong at a file offset that is a multiple of 16."""
    return _HEADER + _prefix_length(go_version) + _prefix_length(_TABLE_START + table + _TABLE_END)


def _prefix_length(data: bytes) -> bytes:
    prefix, remaining = bytearray(), len(data)
    while remaining >= 0x80:
        prefix.append(remaining & 0x7F | 0x80)
        remaining >>= 7
    return bytes((*prefix, remaining)) + data
