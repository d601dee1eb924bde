"""The air-gap guide's steps for own packages, checked against the directory that they fill."""

import re
import shlex
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.mirrors.company import (
    HOST,
    IN_HOUSE,
    OLD,
    PATCHED,
    POLICY,
    REZIPPED,
    build_package,
    render_declaration,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL

from lockwarden.demo.world import World

pytestmark = pytest.mark.for_coverage

GUIDE = Path(__file__).parents[3] / "docs/air-gap.md"


@pytest.mark.parametrize("case", ["declared", "undeclared", "incomplete mirror"])
def test_filled_directory_has_the_own_packages(company, bundle, case):
    text = GUIDE.read_text().replace("https://mirror.example.com/providers/", MIRROR_URL)
    text = text.replace("~/.ssh/id_ed25519", str(bundle.with_name("id"))).replace("~/", f"{bundle.parent}/")
    fill, record, check = map(shlex.split, re.findall(r"^ +lockwarden (.*)", text, re.MULTILINE))
    [policy] = re.findall(r"```hcl\n(.*?)```", text, re.DOTALL)

    company.adopt(IN_HOUSE, PATCHED, REZIPPED)
    if case != "undeclared":
        policy += render_declaration()
    company.project.write({POLICY: policy})
    if case == "incomplete mirror":
        company.mirrored[REZIPPED, OLD] = {}
        company.serve()
        fill += ["--source", "direct"]
    company.run_text(*fill)
    company.run_text(*record)

    company.serve_world(World.from_sites([]))
    company.run_text(*check)
    for name in (PATCHED, IN_HOUSE):
        [package] = company.project.directory.parent.glob(f"providers/{HOST}/{name}/*{LINUX}.zip")
        assert package.read_bytes() == company.mirrored[name, OLD][LINUX].archive
    package.write_bytes(build_package(IN_HOUSE, OLD, LINUX, "swapped").archive)
    company.run_text(*check, expected=1)
