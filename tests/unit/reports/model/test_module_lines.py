"""Module call listings in text and JSON, including size limits and secret redaction."""

import json
from pathlib import Path

from builders.module_listings import make_module_listing
from builders.schema import violations

from lockwarden.core.reports.model.module_lines import format_module_listings
from lockwarden.core.reports.modules.json_listing import render_modules_json
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.values.clients import Client

SCHEMA = json.loads((Path(__file__).parents[4] / "docs" / "modules.schema.json").read_text(encoding="utf-8"))


def test_text_lists_location_class_and_problems() -> None:
    text = "\n".join(
        format_module_listings(
            [make_module_listing(), ModuleListing(path="b", client=Client.OPENTOFU, calls=(), problems=())]
        )
    )
    assert text.splitlines()[:5] == [
        "infra: 4 module calls; 3 floating; 1 unknown",
        "  ▲ infra/main.tf:3  registry  floating, registry",
        "      acme/vpc/aws  version ~> 1.0",
        "      `init` installs the latest version that matches “~> 1.0”",
        "      installed 1.4.0 in infra/.terraform/modules/registry",
    ]
    assert "  ▲ infra/main.tf:7  secret  floating, git\n" in text
    assert "      git::http://(secret)@example.test/vpc.git?sshkey=(secret)\n" in text
    assert "      ✗ the module source may contain a secret: a user name or password, “sshkey”\n" in text
    assert "      ? cannot determine which module will be installed: `source` depends on var.where" in text
    assert "  run.r  floating" in text
    assert "  1 module is not installed. Run `tofu init`" in text
    assert text.endswith("\n\nb: 0 module calls")
    assert "s3cret" not in text


def test_json_matches_schema() -> None:
    text = render_modules_json([make_module_listing()], ExitCode.UNUSABLE_INPUT)
    document = json.loads(text)
    assert list(violations(document, SCHEMA)) == []
    (configuration,) = document["configurations"]
    assert configuration["problems"] == [{"path": "infra/x.tf", "line": 3, "message": "it cannot be read"}]
    assert [(call["key"], call["line"], call["class"]) for call in configuration["calls"]] == [
        ("registry", 3, "floating"),
        ("secret", 7, "floating"),
        ("unknown", 10, "unknown"),
        ("run.r", 3, "floating"),
    ]
    assert configuration["calls"][0]["installed_version"] == "1.4.0"
    assert [entry["code"] for entry in configuration["calls"][1]["problems"]] == ["module-secret", "module-transport"]
    assert "s3cret" not in text


def test_omitted_calls_are_counted() -> None:
    document = json.loads(render_modules_json([make_module_listing()], ExitCode.FINDINGS, limit=1_000))
    assert list(violations(document, SCHEMA)) == []
    assert document["omitted"] + len(document["configurations"][0]["calls"]) == 4
    assert document["omitted"] > 0
