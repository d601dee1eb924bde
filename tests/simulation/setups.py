"""The ways in which a team can set up Lockwarden. The manual recommends each of them."""

from dataclasses import dataclass, fields
from random import Random

from lockwarden.core.values.platforms import current_platform

THIS_PLATFORM = str(current_platform())
TEAM_PLATFORMS = sorted({THIS_PLATFORM, "linux_amd64", "darwin_arm64"})
PUBLISHED_PLATFORMS = [*TEAM_PLATFORMS, "windows_amd64"]

CHOICES = {
    "client": ("terraform", "tofu"),
    "source": ("origin", "network mirror and origin", "directory and origin", "network mirror", "directory"),
    "registries": ("public registry", "private registry"),
    "policy": ("no policy", "starter policy", "nested policies", "lock files required"),
    "layout": ("plain roots", "top is a root", "shared module", "Terragrunt units", "ignored clone", "remote module"),
    "git": ("origin/main", "fork of upstream", "develop ahead of main", "no remote"),
}
JOBS = ("the recipe", "plain check")
"""A pull request's job runs the command of the CI recipes, or `check` without options."""
_WEIGHTS = {"source": (4, 2, 2, 1, 1)}


@dataclass(frozen=True)
class SetUp:
    client: str = "terraform"
    source: str = "origin"
    registries: str = "public registry"
    policy: str = "no policy"
    layout: str = "plain roots"
    git: str = "origin/main"
    job: str = "the recipe"

    def __str__(self) -> str:
        """Return the source code for a story."""
        changed = (field.name for field in fields(self) if getattr(self, field.name) != field.default)
        return "SetUp({})".format(", ".join(f'{name}="{getattr(self, name)}"' for name in changed))

    @classmethod
    def choose(cls, rng: Random, *, job: str) -> SetUp:
        return cls(job=job, **{name: rng.choices(values, _WEIGHTS.get(name))[0] for name, values in CHOICES.items()})

    @property
    def runs_plain_check(self) -> bool:
        return self.job == "plain check"

    @property
    def has_mirror(self) -> bool:
        return self.source != "origin"

    @property
    def has_network_mirror(self) -> bool:
        return self.source.startswith("network mirror")

    @property
    def queries_origin(self) -> bool:
        return self.source.endswith("origin")

    @property
    def registry(self) -> str:
        if self.client == "tofu":
            return "registry.opentofu.org"
        return "registry.terraform.io"

    def qualify(self, source: str) -> str:
        """Return the full address for a `source` argument."""
        if source.count("/") == 2:
            return source
        return f"{self.registry}/{source}"
