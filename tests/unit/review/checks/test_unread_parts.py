"""An unread part counts as changed only if it differs from every base revision."""

from lockwarden.core.review.checks.unread_modules import select_changed_parts
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart

PART = UnreadPart(reason="computed", origin="new", input_path="vendor/net")


def test_part_is_changed_if_its_origin_or_its_path_is():
    same, other = ConfigurationRequirements(unread_parts=(PART,)), ConfigurationRequirements()
    assert select_changed_parts([PART], [], lambda _: True) == []
    assert select_changed_parts([PART], [other, same], lambda _: False) == []
    assert select_changed_parts([PART], [other], lambda _: False) == [PART]
    assert select_changed_parts([PART], [same], "vendor/net".__eq__) == [PART]
