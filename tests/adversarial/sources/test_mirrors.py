"""Tests for malicious network mirrors and ambiguous filesystem mirrors."""

from collections.abc import Mapping
from dataclasses import replace

import pytest
from adversarial.mirrored_releases import FROM_BOTH, mirrored
from adversarial.parties import Parties
from adversarial.scene import BOTH, LINUX, Scene, entry, packages, unsigned
from builders.three_providers import MIRROR
from servers.https import Respond

from lockwarden.demo.mirrors import write_packed
from lockwarden.demo.world import Response


def test_fresh_detects_package_replaced_on_mirror(scene: Scene, parties: Parties) -> None:
    release = parties.release("ferry")
    hostile = packages("ferry", build="hostile")["linux_amd64"]
    served: list[str] = []

    def swap_package(respond: Respond) -> Respond:
        def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
            if host.startswith("mirror.") and path.endswith(".zip"):
                served.append(path)
                return respond(host, path, headers) if len(served) == 1 else Response.from_bytes(hostile.archive)
            return respond(host, path, headers)

        return handle

    scene.serve(release, at_mirror=[mirrored(release)], through=swap_package)
    scene.lock(entry(release, *release.packages["linux_amd64"].hashes))
    args = (*FROM_BOTH, *LINUX)
    first = scene.check(*args, expected=0)
    assert first.confirmed("ferry") == set(release.packages["linux_amd64"].hashes)
    second = scene.check_main("--fresh", *args, expected=1)
    assert len(served) == 2
    assert "other-bytes" in second.codes("ferry")
    assert not second.confirmed("ferry") & set(hostile.hashes)


def test_false_hash_listed_by_trusted_mirror_is_not_confirmed(scene: Scene, parties: Parties) -> None:
    release = parties.release("kiln")
    package, hostile = release.packages["linux_amd64"], packages("kiln", build="hostile")["linux_amd64"]
    scene.serve(release, at_mirror=[mirrored(release, linux_amd64=(package.zh, hostile.h1))])
    scene.lock(entry(release, *package.hashes, hostile.h1))
    configuration = scene.folder.parent / "trusting.tfrc"
    configuration.write_text(
        f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR}"\n    trust_all_hashes = true\n  }}\n}}\n'
    )
    scene.environment["TF_CLI_CONFIG_FILE"] = str(configuration)
    result = scene.check(*LINUX, expected=1)
    assert hostile.h1 not in result.confirmed("kiln")
    with_origin = scene.check(*FROM_BOTH, *BOTH, expected=1)
    assert with_origin.verdicts("kiln")[hostile.h1] == "unexplained"
    assert with_origin.confirmed("kiln") == set(package.hashes)


@pytest.mark.parametrize(
    ("locked", "twin"), [("acme", "Acme"), ("acm\u00e9", "acme\u0301")], ids=["case", "unicode form"]
)
def test_colliding_directory_names_are_reported(scene: Scene, locked: str, twin: str) -> None:
    draft = unsigned("widget")
    release = replace(draft, address=draft.address.replace("acme", locked))
    hostile = replace(draft, address=draft.address.replace("acme", twin), packages=packages("widget", build="hostile"))
    directory = scene.folder.parent / "mirror"
    write_packed(directory, [mirrored(release), mirrored(hostile)])
    scene.lock(entry(release))
    result = scene.check("--source", directory, *BOTH, expected=1)
    assert {"install-fails", "twin-folders", "several-copies"} <= result.codes("widget")
