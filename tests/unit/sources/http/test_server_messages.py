"""Extracting and redacting the message in an HTTP error response."""

from builders.tables import table

from lockwarden.core.sources.http.server_messages import (
    MAX_SERVER_MESSAGE_LENGTH,
    extract_secrets,
    extract_server_message,
    quote_server_message,
)


@table(
    ("body", "expected"),
    [
        (b'{"errors": ["Not Found", "Not Found", "ask\\n  Acme"]}', "Not Found; ask Acme"),
        (b'{"errors": [{"code": "DENIED", "message": "no access", "detail": {"x": 1}}]}', "DENIED: no access"),
        (b'{"errors": [{"status": "403", "title": "forbidden", "detail": "pay first"}]}', "forbidden: pay first"),
        (b'{"errors": "one text"}', "one text"),
        (b'{"error": "invalid_token", "message": "expired"}', "invalid_token; expired"),
        (b'{"errors": [7, null, [], {}]}', ""),
        (b'{"errors": ["1", "2", "3", "4", "5", "6"]}', "1; 2; 3; 4; 5"),
        (b"[]", ""),
        (b"", ""),
        (b"<html>Please log in</html>", ""),
        (b'{"message": "see https://me:pass@a.test/x?X-Signature=abc#y for more"}', "see https://a.test/x for more"),
        (b'{"message": "/x?Signature=abc is gone; why?"}', "/x is gone; why?"),
        (b'{"message": "the token tok-1234 has expired"}', "(redacted because it contained the request's credentials)"),
        (b'{"message": "at /log-in/tok%2d1234"}', "(redacted because it contained the request's credentials)"),
    ],
)
def test_message_is_extracted_from_error_body(body: bytes, expected: str) -> None:
    assert extract_server_message(body, secrets={"tok-1234"}) == expected


@table(
    ("status", "message", "expected"),
    [
        (404, "Not Found", ""),
        (403, "403 forbidden.", ""),
        (401, "Unauthorized", ""),
        (404, "Unauthorized", "Unauthorized"),
        (404, "Not Found in this region", "Not Found in this region"),
        (599, "599", ""),
    ],
)
def test_message_repeating_status_is_dropped(status: int, message: str, expected: str) -> None:
    assert extract_server_message(f'{{"errors": ["{message}"]}}'.encode(), status=status) == expected


def test_long_message_is_truncated() -> None:
    message = extract_server_message(b'{"message": "' + b"x" * 5000 + b'"}')
    assert message == "x" * MAX_SERVER_MESSAGE_LENGTH + "…"


@table(
    ("headers", "secrets"),
    [
        ({"Authorization": "Bearer abc"}, {"abc"}),
        ({"authorization": "Basic bWU6cGFzcw=="}, {"bWU6cGFzcw==", "pass"}),
        ({"Authorization": "Basic !"}, {"!"}),
        ({"Authorization": "Basic bWU6"}, {"bWU6", "me"}),
        ({"Authorization": "Bearer "}, set()),
        ({"Accept": "abc"}, set()),
    ],
)
def test_secrets_are_extracted_from_authorization_header(headers: dict[str, str], secrets: set[str]) -> None:
    assert extract_secrets(headers) == secrets


def test_quote_server_message() -> None:
    assert (quote_server_message("no"), quote_server_message("")) == (" (server message: “no”)", "")
