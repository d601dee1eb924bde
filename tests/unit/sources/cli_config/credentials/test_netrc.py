"""Netrc entries match download URLs as they do in Terraform."""

import base64

import pytest

from lockwarden.core.sources.cli_config.credentials.netrc import parse_netrc


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        (b"# machine a.test login old\r\nmachine a.test\r\n\tlogin me # work\r\n\tpassword p#w\r\n", b"me:p#w"),
        (b'machine a.test login default password "p\\w"', b'default:"p\\w"'),
        (b"machine a.test login first password pw\nmachine a.test login second password pw", b"first:pw"),
        (b"machine b.test login other password pw\ndefault login me password pw", b"me:pw"),
        (b"macdef init\ncd pub\n\nmachine a.test account x password pw", b":pw"),
        (b"machine a.test login me\nmachin b.test password other", b"me:"),
        (b"machine a.test:8443 login me password pw", None),
        (b"machine test login me password pw", None),
        (b"\xff machine", None),
    ],
)
def test_login_lookup(data: bytes, expected: bytes | None) -> None:
    login = parse_netrc(data, allow_default=True).find_login("https://a.test/provider.zip")
    assert (None if login is None else base64.b64decode(login.expose())) == expected
