"""A CLI configuration with three installation methods, and a runner that uses configuration discovery."""

from collections.abc import Callable
from pathlib import Path

from builders.three_providers import HOST, MIRROR
from servers.installed import CommandResult, Lockwarden
from servers.oci_registry import PASSWORD, USER, basic

MakeLockFile = Callable[[str, Callable[[], bytes]], bytes]
"""Takes a name and a factory, and returns a lock file that is created once per session."""
OCI_HOST = "oci.example.test"
MIRROR_HOST = "mirror.example.test"
SECRET = "sesame-8f2e61"
THREE_METHODS = f"""provider_installation {{
  oci_mirror {{
    repository_template = "{OCI_HOST}/providers/${{namespace}}/${{type}}"
    include             = ["{HOST}/acme/one"]
  }}
  network_mirror {{
    url     = "{MIRROR}"
    include = ["{HOST}/acme/two"]
  }}
  direct {{
    exclude = ["{HOST}/acme/one", "{HOST}/acme/two"]
  }}
}}
"""
OCI_CREDENTIALS = f'oci_credentials "{OCI_HOST}" {{\n  username = "{USER}"\n  password = "{PASSWORD}"\n}}\n'


def run(lockwarden: Lockwarden, *arguments: str, folder: Path, **variables: str) -> CommandResult:
    """Run the command without TF_CLI_CONFIG_FILE and assert that it prints no secrets."""
    result = lockwarden.run(*arguments, folder=folder, expected=None, TF_CLI_CONFIG_FILE="", **variables)
    for secret in (SECRET, PASSWORD, basic()):
        assert secret not in result.out + result.err
    return result
