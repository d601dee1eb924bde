"""The CLI configuration, options and policy blocks that make a project use its network mirror."""

from pathlib import Path

from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, render_rule

NETWORK_MIRROR = f'network_mirror {{\n url = "{MIRROR_URL}"\n}}'
WITH_ORIGIN = render_rule("sources", "with_origin = true")
MIRROR = f"--source={MIRROR_URL}"
TRUSTED_MIRROR = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true") + render_rule(
    "sources", f'mirrors = ["{MIRROR_URL}"]'
)


def configure(project: Project, *methods: str) -> None:
    text = "\n".join(("provider_installation {", *methods, "}\n"))
    Path(project.lockwarden.environment["TF_CLI_CONFIG_FILE"]).write_text(text)
