"""An isolated environment for subprocesses started by tests."""

import os
import sys
from collections.abc import Mapping
from pathlib import Path


def environment(home: Path, *, proxy_url: str, ca_file: Path, extra: Mapping[str, str] | None = None) -> dict[str, str]:
    """Return environment variables that route a subprocess to the test servers only.

    `home` must exist, and receives an empty CLI configuration. Plain HTTP also goes to the proxy, which rejects and
    records it. `extra` overrides the defaults.
    """
    configuration = home / "empty.tfrc"
    configuration.touch()
    no_certificates = home / "no-certificates"
    no_certificates.mkdir(exist_ok=True)
    variables = {
        "PATH": os.pathsep.join([str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)]),
        "HOME": str(home),
        "XDG_CONFIG_HOME": str(home / "config"),
        "XDG_CACHE_HOME": str(home / "cache"),
        "XDG_DATA_HOME": str(home / "data"),
        "XDG_DATA_DIRS": str(home / "share"),
        "XDG_STATE_HOME": str(home / "state"),
        "TMPDIR": os.environ.get("TMPDIR", "/tmp"),
        "LANG": "C.UTF-8",
        "HTTPS_PROXY": proxy_url,
        "HTTP_PROXY": proxy_url,
        "SSL_CERT_FILE": str(ca_file),
        # Otherwise Git also loads the system's certificates, which takes most of the time of a fetch.
        "GIT_SSL_CAPATH": str(no_certificates),
        "TF_CLI_CONFIG_FILE": str(configuration),
        "CHECKPOINT_DISABLE": "1",
        # Avoid spurious timeouts on a busy machine.
        "TF_REGISTRY_CLIENT_TIMEOUT": "60",
    }
    return variables | dict(extra or {})
