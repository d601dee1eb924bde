"""Read an SBOM, after validating it against the CycloneDX 1.6 schema."""

import json

from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator

_VALIDATOR = JsonStrictValidator(SchemaVersion.V1_6)


class Sbom:
    def __init__(self, text: str) -> None:
        assert _VALIDATOR.validate_str(text) is None
        self.document = json.loads(text)
        self.components = {component["bom-ref"]: component for component in self.document["components"]}
        assert len(self.components) == len(self.document["components"])

    def list_properties(self, ref: str, name: str) -> list[str]:
        return [item["value"] for item in self.components[ref]["properties"] if item["name"] == f"lockwarden:{name}"]

    def list_libraries(self, ref: str) -> list[dict]:
        dependencies = (item["dependsOn"] for item in self.document["dependencies"] if item["ref"] == ref)
        return [self.components[used] for refs in dependencies for used in refs]

    def list_package_urls(self, ref: str) -> list[str]:
        return [library["purl"] for library in self.list_libraries(ref) if "purl" in library]
