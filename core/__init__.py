"""Everything but the user interface. Nothing here prints or parses command-line arguments.

Start reading at `run_check` in `commands/check/run.py`. Each package's docstring says what belongs in it.

- `commands` has the steps of each command, and `audit` sends their queries and downloads.
- `workspace` finds what is under review, and reads and saves lock files, policies and approvals.
- `sources` queries one registry, mirror or directory.
- `authentication` verifies signatures and hashes packages.
- `review` gives each hash a verdict, and decides the exit code and whether a write is allowed.
- `trust` has what people have decided: the policy and the approvals.
- `reports` renders the result.
- `extras` has the side products, which the rest does not need.
- `terraform`, `system` and `values` have the clients' file formats, the operating system and the shared types.

`tests/unit` mirrors these packages, so the tests of `core/review/verdicts` are in `tests/unit/review/verdicts`.
`tests/contract` has the tests against real programs and servers, such as gpg and Git, and `tests/end_to_end` those of
whole commands. `docs/architecture.md` has the layers and the design decisions.
"""

__version__ = "0.21.0"
"""The single source of the version for packaging and reports. Ends in `.dev0` between releases."""

MANUAL_URL = ""
"""The address of this version's `docs` directory. `scripts/release.py` sets it if it knows the repository's URL."""
