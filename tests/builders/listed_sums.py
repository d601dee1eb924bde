"""Extract observations and problems from SHA256SUMS files."""

from lockwarden.core.authentication.evidence.observations import ReportedByRegistry, SignedBy
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import find_conflicting_files, iter_sums_observations
from lockwarden.core.sources.registry.sums_problems import find_sums_problems
from lockwarden.core.values.problem import Problem

MANIFEST = "terraform-provider-widget_1.0.0_manifest.json"
FOREIGN = "terraform-provider-other_1.0.0_linux_amd64.zip"


def observations(*lists: SignedSums) -> list[tuple[str, SignedBy | ReportedByRegistry]]:
    pairs = []
    for hash_, observation in iter_sums_observations(lists, source="direct", conflicts=find_conflicting_files(lists)):
        assert isinstance(observation, SignedBy | ReportedByRegistry)
        pairs.append((hash_.value[:1], observation))
    return pairs


def trusted_observations(*lists: SignedSums) -> list[tuple[str, str]]:
    return [(digit, observation.kind.value) for digit, observation in observations(*lists) if observation.vouches]


def collect_sums_problems(*lists: SignedSums) -> list[Problem]:
    conflicts = find_conflicting_files(lists)
    return [problem for sums in lists for problem in find_sums_problems(sums, conflicts=conflicts, source="direct")]
