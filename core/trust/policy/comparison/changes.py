"""One difference between two versions of the rules."""

from msgspec import Struct

from lockwarden.core.trust.policy.model import Rule


class RuleChange(Struct, frozen=True, kw_only=True):
    text: str
    is_weaker: bool = False
    """Whether the new rules accept or hide more. A new GPG pin or approval is not counted here."""
    is_new_pin: bool = False
    is_new_approval: bool = False
    """False for a renewal."""
    hint: str = ""
    new_rule: Rule | None = None
    """The block that causes the difference."""
    old_rule: Rule | None = None
    """The block of the old version that no longer has its effect."""

    def __str__(self) -> str:
        if self.new_rule is not None:
            return f"{self.text} (line {self.new_rule.line})"
        if self.old_rule is not None:
            return f"{self.text} (was line {self.old_rule.line})"
        return self.text
