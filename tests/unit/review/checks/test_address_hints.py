"""A forbidden address is told how to get allowed, unless it imitates another."""

from builders.policies import requirement
from builders.tables import table

from lockwarden.core.review.checks.requirements import check_allowed_address
from lockwarden.core.values import ProviderAddress


@table(
    "address, hosts, namespaces, imitated",
    [
        ("watchco/x", None, ["acme"], ""),
        ("watchco/x", None, [], ""),
        ("registry.example.test/acme/x", ["registry.opentofu.org"], ["acme"], ""),
        ("acrne/x", None, ["acme", "other"], "acme"),
        ("hashicrop/x", None, ["acme"], "hashicorp"),
        ("registry.examp1e.test/acme/x", ["registry.example.test"], None, "registry.example.test"),
        ("registry.terraforn.io/acme/x", ["registry.example.test"], None, "registry.terraform.io"),
        # One imitation is enough to withhold the advice for the other part too.
        ("other.test/acrne/x", ["registry.example.test"], ["acme"], "acme"),
        # A name that the policy allows is no imitation of its neighbour in the list.
        ("other.test/acme/x", ["registry.example.test"], ["acme", "acrne"], ""),
        ("mirror1.test/watchco/x", ["mirror1.test", "mirror2.test"], ["acme"], ""),
    ],
)
def test_hint_has_either_the_way_in_or_a_warning(
    address: str, hosts: list[str] | None, namespaces: list[str] | None, imitated: str
) -> None:
    rules = [requirement(hosts=hosts), requirement(namespaces=namespaces)]
    hints = [problem.hint for problem in check_allowed_address(ProviderAddress.parse(address), rules)]
    assert {"pins its signing key" in hint for hint in hints} == {not imitated}
    assert {f"looks like {imitated}," in hint for hint in hints} == {bool(imitated)}
