"""The initial lock file contents for the recorded client runs."""

from conformance.recordings import get_hash_labels

PLANTED = "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="
"""A hash that matches no recorded package."""
PLANTED_CASE = "wrong h1 right zh"
"""The case whose lock file contains PLANTED."""


def initial_hashes(case: str, address: str) -> tuple[str, ...]:
    """Return a case's hashes before the client ran, in file order."""
    by_name = {name: hash_ for hash_, name in get_hash_labels(address.rpartition("/")[2]).items()}
    zips = sorted(hash_ for name, hash_ in by_name.items() if name.endswith(" zh"))
    this_h1, this_zh = by_name["linux_amd64 h1"], by_name["linux_amd64 zh"]
    other_h1, other_zh = by_name["windows_amd64 h1"], by_name["windows_amd64 zh"]
    return {
        "both": (this_h1, *zips),
        "h1 only": (this_h1,),
        "zh only": tuple(zips),
        "this zh only": (this_zh,),
        "other platform h1": (other_h1,),
        "other platform both": (other_h1, other_zh),
        "none": (),
        PLANTED_CASE: (PLANTED, this_zh),
        "unknown scheme": ("h9:abc",),
    }[case]
