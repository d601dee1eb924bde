"""Find the publisher's archives that the mirrors serve unchanged."""

from collections import defaultdict

from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values import Hash, Platform


def find_unchanged_archives(evidence: Evidence) -> dict[Platform, Hash]:
    """Return the confirmed `zh` of each platform for which no mirror has another package, or an unpacked one."""
    served: defaultdict[Platform, set[Hash | None]] = defaultdict(set)
    for result in evidence.audit.chosen_answers:
        for package in result.packages:
            if package.hashes:
                served[package.platform].add(package.zh)

    archives = {}
    for platform, (zh, *others) in served.items():
        if zh is None or others or evidence.describe_misplaced_archive(zh, platform):
            continue
        if evidence.zh_list is not None and zh in evidence.zh_list.hashes and evidence.confirms(zh):
            archives[platform] = zh
    return archives
