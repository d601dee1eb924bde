"""Source results, reviews and package files for comparing a mirror with the origin registry."""

from datetime import UTC, datetime
from pathlib import Path

from builders.reading import parse
from builders.review_contexts import build_context
from msgspec.structs import replace

from fakes.lock_files import HEADER, block, signed
from fakes.other_roots import without_other_roots
from fakes.releases import audit, mirror, origin, release
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.review.contents.package_diff import PackageFile
from lockwarden.core.review.mirrors.approval import record_mismatches
from lockwarden.core.review.mirrors.comparison import compare_mirror
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

LINUX, MAC = "linux_amd64", "darwin_arm64"
ADDRESS = "registry.opentofu.org/acme/widget"
WIDGET = release(ADDRESS, "1.0.0", platforms=(LINUX, MAC))
CHECKSUMS, DOWNLOADED = origin(WIDGET), origin(WIDGET, downloaded=[LINUX])
FAITHFUL, REBUILT = mirror(WIDGET, LINUX), mirror(WIDGET, LINUX, build="rebuilt")
NOW = datetime(2026, 6, 1, tzinfo=UTC)
EXECUTABLE = "terraform-provider-widget_v1.0.0"
ORIGINAL, OTHER = PackageFile.from_content(b"\0original"), PackageFile.from_content(b"\0other")
FILES = {"LICENSE": ORIGINAL, EXECUTABLE: ORIGINAL}


def build_review(
    *results: SourceResult, context: ReviewContext = EMPTY_CONTEXT, hashes: tuple[Hash, ...] = ()
) -> Review:
    lock_file = parse((HEADER + block(ADDRESS, "1.0.0", hashes or signed(WIDGET))).encode(), path=".terraform.lock.hcl")
    settings = ClientSettings.from_environment({}, client=Client.TERRAFORM)
    review = Review.start(lock_file, settings=settings, platforms=[Platform.parse(LINUX)], context=context)
    return without_other_roots(review.with_audit(audit(WIDGET, *results)))


def change_package(result: SourceResult, **fields: object) -> SourceResult:
    return replace(result, packages=(replace(result.packages[0], **fields),))


def load_context(policy: str) -> ReviewContext:
    return build_context(policy=read_policy(policy.encode(), path="policy", folder=Path("/")))


def record_rebuilt_package():
    review = build_review(DOWNLOADED, REBUILT)
    return record_mismatches(review, compare_mirror(review)[:1], reason="patched", by="Ann", at=NOW, until=None)
