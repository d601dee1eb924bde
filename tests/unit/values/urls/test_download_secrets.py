"""HCP Terraform's download URLs carry their credential in the path."""

import pytest

from lockwarden.core.audit.bundles.redaction import extract_url_secrets
from lockwarden.core.sources.http.server_messages import extract_server_message
from lockwarden.core.values.urls.parsing import redact_url
from lockwarden.core.values.urls.source_redaction import redact_source

SECRET = "dmF1bHQ6djM6" * 8 + "/a+b=="


@pytest.mark.parametrize("base", ["https://archivist.terraform.io", "https://tfe.example.test/_archivist"])
def test_secret_is_hidden(base: str) -> None:
    url, hidden = f"{base}/v1/object/{SECRET}", f"{base}/v1/object/REDACTED"
    assert redact_url(url) == redact_source(url) == hidden
    assert extract_server_message(f'{{"error": "{url} expired"}}'.encode()) == f"{hidden} expired"
    assert extract_url_secrets(url) == {SECRET}


def test_another_service_with_the_same_prefix_is_shown() -> None:
    url = "https://files.example.test/storage/v1/object/public/providers/widget_1.0.0_linux_amd64.zip"
    assert redact_url(url) == url
