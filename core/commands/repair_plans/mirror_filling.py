"""Build the `fill-mirror` command that an upgrade suggests for a mirror that lacks the new version."""

from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.review.own_builds.mirror_filling import add_own_sources
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.remedies import FillMirror


def suggest_filling_mirror(address: ProviderAddress, mirror: SourceSpec, target: FixTarget) -> str:
    if mirror.kind is SourceKind.FILESYSTEM_MIRROR:
        hint = FillMirror(mirror.location).offer() + " to copy the release to the mirror"
    else:
        hint = FillMirror().offer_for_server()
    return add_own_sources(hint, address, [mirror.location], target.lock_file.entries, target.context)
