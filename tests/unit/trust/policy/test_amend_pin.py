"""Adding a reason or a key file to a pin that exists."""

from datetime import date

import pytest
from msgspec.structs import replace

from lockwarden.core.trust.policy.amend_pin import amend_pins
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.trust.policy.model import GpgKeyFile
from lockwarden.core.trust.policy.pin_comments import PinComment, iter_pin_comments
from lockwarden.core.values.errors import OwnFileEditError

KEY = "AB" * 20
SETTING = f'  public_key = ".lockwarden/keys/{KEY}.asc"\n'
COMMENT = PinComment(fingerprint=KEY, reason="By phone", author="", pinned_on=date(2026, 11, 2))


def render(setting="", provider="widget"):
    return f'# Ours\nsigning_key "{KEY}" {{\n  providers = ["acme/{provider}"] # Only this\n{setting}}}\n'


def amend(text, **changes):
    policy = parse_generated_policy(text.encode())
    return amend_pins(policy, policy.keys, **changes).data.decode()


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
@pytest.mark.parametrize("setting", ["", '  public_key = "old.asc"\n', SETTING])
def test_each_block_names_the_exported_file(setting, line_end):
    before, after = (render(text) + render(text, "gauge") for text in (setting, SETTING))
    assert amend(before.replace("\n", line_end), key_file=GpgKeyFile(())) == after.replace("\n", line_end)


def test_a_new_reason_replaces_the_old_one_and_no_other_comment():
    first = amend(render() + render(provider="gauge"), comment=COMMENT, key_file=GpgKeyFile(()))
    later = replace(COMMENT, reason="Confirmed again", author="A <a@example.org>")
    second = amend(first, comment=later)
    assert list(iter_pin_comments(parse_generated_policy(second.encode()))) == [later, later]
    assert (second.count("# Ours"), second.count("By phone")) == (2, 0)


@pytest.mark.parametrize(
    "text",
    [f'signing_key "{KEY}" {{ providers = ["acme/widget"] }}\n', render('  public_key = "a.asc" /*\n*/\n')],
)
def test_an_edit_that_would_change_anything_else_is_refused(text):
    with pytest.raises(OwnFileEditError):
        amend(text, key_file=GpgKeyFile(()))


def test_a_setting_that_names_the_file_keeps_its_layout():
    text = render(SETTING.replace(" = ", "   = ").replace("\n", " # From their website\n"))
    assert amend(text, key_file=GpgKeyFile(())) == text
