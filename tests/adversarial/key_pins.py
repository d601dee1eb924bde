"""Write the policy that pins a signing key in a scene."""

from pathlib import Path

from adversarial.scene import Scene
from builders.three_providers import HOST


def pin(scene: Scene, fingerprint: str, path: Path | None = None) -> Path:
    """Write a policy that pins one key and requires signatures for all acme providers."""
    file = path or scene.folder / ".lockwarden.hcl"
    file.write_text(
        f'signing_key "{fingerprint}" {{\n  owner     = "Acme"\n  providers = ["{HOST}/acme/*"]\n}}\n\n'
        f'require {{\n  providers = ["{HOST}/acme/*"]\n  signed    = true\n}}\n'
    )
    return file
