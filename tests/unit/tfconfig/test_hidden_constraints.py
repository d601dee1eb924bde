"""Constraints that look absent, but are unknown."""

from pathlib import Path

import pytest
from unit.tfconfig.test_declarations import CLOUD, COMPUTED, OTHER, cloud, local
from unit.tfconfig.test_evaluation import MAIN, read
from unit.tfconfig.test_requirements import required
from unit.tfconfig.test_root_requirements import UNIT, declare, generate

from lockwarden.core.tfconfig.unknown_constraints import UnknownCause


def find_cause(top: Path, files: dict[str, str]) -> UnknownCause | None:
    unknown = read(top, files).find_unknown_constraint(CLOUD)
    return unknown and unknown.cause


def loop(body: str) -> str:
    return "%{ for n, v in local.v }\n" + body + "\n%{ endfor }\n"


@pytest.mark.parametrize(
    ("template", "cause"),
    [
        (required(loop('${n} = { version = "${v}" }')), COMPUTED),
        (loop("") + declare("1"), COMPUTED),
        (declare("1") + loop(""), None),
        (loop('provider "${n}" {}'), None),
    ],
)
def test_template_with_a_loop(tmp_path: Path, template: str, cause: UnknownCause | None) -> None:
    assert find_cause(tmp_path, {MAIN: cloud(""), UNIT: local('{ cloud = "1" }') + generate(template)}) is cause
    assert read(tmp_path, {}).find_unknown_constraint(OTHER) is None
