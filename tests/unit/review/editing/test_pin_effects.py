"""The keys that are offered together with a new pin."""

from builders.reading import parse
from fakes.lock_files import HEADER, block, signed
from fakes.releases import audit, origin, release

from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.editing.pin_effects import KeyInUse, list_keys_in_use
from lockwarden.core.review.editing.policy_effects import find_new_failures
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import list_signer_fingerprints
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.values import Client, ClientSettings, Hash

ADDRESS = "registry.opentofu.org/acme/widget"
WIDGET = release(ADDRESS, "1.0.0", platforms=("linux_amd64",))
AUDIT = audit(WIDGET, origin(WIDGET))
NEW_PIN = parse_generated_policy(f'signing_key "{"AB" * 20}" {{\n providers = ["acme/*"]\n}}\n'.encode())


def list_offered(*extra: Hash, version_at_base: str = "1.0.0") -> list[KeyInUse]:
    data = (HEADER + block(ADDRESS, "1.0.0", (*signed(WIDGET), *extra))).encode()
    at_base = (HEADER + block(ADDRESS, version_at_base, signed(release(ADDRESS, version_at_base)))).encode()
    if version_at_base == "1.0.0":
        at_base = data
    context = EMPTY_CONTEXT.with_sides((BaseSide(name="main", commit="", lock_file=parse(at_base, path="base")),))
    settings = ClientSettings.from_environment({}, client=Client.TERRAFORM)
    reviews = []
    for root in ("dev", "prod"):
        lock_file = parse(data, path=f"{root}/.terraform.lock.hcl")
        reviews.append(Review.start(lock_file, settings=settings, platforms=[], context=context).with_audit(AUDIT))
    failures = list(find_new_failures(reviews, NEW_PIN))
    assert len(failures) == 2
    return list_keys_in_use(failures, reviews)


def test_signer_of_passing_roots_is_offered_once_for_its_own_provider() -> None:
    [offered] = list_offered()
    assert ({offered.key.fingerprint}, offered.providers) == (list_signer_fingerprints(AUDIT), (WIDGET.address,))


def test_signer_of_a_release_that_the_change_brings_is_not_offered() -> None:
    assert not list_offered(version_at_base="0.9.0")


def test_signer_of_a_failing_root_is_not_offered() -> None:
    assert not list_offered(Hash("zh:" + "f" * 64))
