"""A variable's default applies only if no variable file near the root sets the variable."""

from pathlib import Path

import pytest
from builders.configurations.blocks import CLOUD, call, cloud, declare, variable
from builders.configurations.on_disk import MAIN, read

ASSIGNMENT = 'v = { a = "2" }\n'


@pytest.mark.parametrize("use", [cloud("version = var.v.a"), call("./v${var.v.a}")])
@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"live/app/stages/prod/west.tfvars": ASSIGNMENT}, None),
        ({"live/app/env/encrypted.tfvars": "{"}, None),
        ({"live/common.tfvars": ASSIGNMENT}, None),
        ({"envs/prod/app.tfvars": ASSIGNMENT}, None),
        ({"live/app/env/prod.tfvars": "size = 1\n", "live/app/Makefile": ""}, "1.0.0"),
        ({"live/app/tests/a.tfvars": ASSIGNMENT}, "1.0.0"),
        ({"envs/prod/a.tfvars": ASSIGNMENT, "envs/prod/main.tf": ""}, "1.0.0"),
        ({"live/a.tfvars": ASSIGNMENT, "live/main.tf": ""}, "1.0.0"),
    ],
)
def test_default_may_be_overridden(tmp_path: Path, use: str, files: dict[str, str], expected: str | None) -> None:
    root = {MAIN: use + variable('default = { a = "1" }'), "live/app/v1/main.tf": declare("1")}
    assert read(tmp_path, root | files).get_constraints(CLOUD) == expected
