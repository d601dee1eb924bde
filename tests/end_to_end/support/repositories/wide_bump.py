"""A commit that bumps a provider and locks the `h1` of all 14 platforms, as OpenTofu 1.12 and Renovate do."""

from dataclasses import dataclass, field, replace

from builders.versioned_releases import LOCK_FILE, WINDOWS, list_hashes, render_entry, render_header
from end_to_end.support.mirrors.company import NEW, OLD, POLICY
from end_to_end.support.mirrors.compared_mirror import ADDRESS, PLATFORMS, ComparedMirror
from end_to_end.support.repositories.fix_project import render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, Team

from lockwarden.core.values.platforms import current_platform
from lockwarden.demo.releases import HashesShape

DEFER = "--defer-other-platforms"
OWN, REQUIRED, UNUSED = str(current_platform()), WINDOWS, "solaris_amd64"
IN_COMMIT = {"GIT_INDEX_FILE": ".git/index"}
"""Git sets this for the hooks of a commit or a merge."""


def without(*platforms: str) -> list[str]:
    return [platform for platform in PLATFORMS if platform not in platforms]


@dataclass
class WideBump:
    """The base pins the key, requires a second platform and locks the old version in `dev`."""

    mirror: ComparedMirror
    team: Team
    responses: dict = field(default_factory=dict)
    """Replaces the registry's responses, by path."""

    @classmethod
    def create(cls, mirror: ComparedMirror, *, reports_h1: bool = True) -> WideBump:
        bump = cls(mirror, Team.create(mirror.project))
        mirror.releases = dict(mirror.releases)
        if reports_h1:
            for version in (OLD, NEW):
                bump.edit_release(version, extra_hashes=HashesShape.PACKAGES)
        bump.lock(version=OLD)
        bump.team.merge({POLICY: bump.render_policy()})
        bump.lock()
        return bump

    @property
    def new(self):
        return self.mirror.releases[NEW]

    @property
    def downloads(self) -> int:
        return sum(self.mirror.downloads)

    def render_policy(self) -> str:
        fingerprint = self.mirror.releases[OLD].offered[0].fingerprint
        pin = f'signing_key "{fingerprint}" {{\nproviders = ["{ADDRESS}"]\n}}\n'
        return pin + render_rule("require", "signed = true", 'schemes = ["h1", "zh"]', f'platforms = ["{REQUIRED}"]')

    def edit_release(self, version: str = NEW, **changes) -> None:
        self.mirror.releases[version] = replace(self.mirror.releases[version], **changes)

    def lock(self, *extra: str, platforms=PLATFORMS, version: str = NEW, root: str = "dev", constraint: str = ""):
        release = self.mirror.releases[version]
        published = [platform for platform in platforms if platform in self.mirror.platforms]
        text = render_header("tofu") + render_entry(release, [*list_hashes(release, published), *extra])
        self.team.project.write({f"{root}/{LOCK_FILE}": text, f"{root}/main.tf": require_widget(constraint) + BACKEND})

    def commit_policy(self, text: str) -> None:
        """Change the base's policy, and leave the bump uncommitted."""
        self.team.project.write({POLICY: text})
        self.team.git("commit", "-m", "Edit the policy", POLICY)

    def serve(self) -> None:
        self.mirror.serve()
        self.mirror.served = self.mirror.served.with_responses(self.new.host, self.responses)
        self.mirror.downloading_hosts.clear()

    def run_hook(self, *options: str, expected: int | None = 0, is_cold: bool = True, environment=IN_COMMIT):
        self.serve()
        if is_cold:
            self.mirror.clear_cache()
        self.team.git("add", "--all")
        staged = self.team.git("diff", "--cached", "--name-only").split()
        arguments = ("check", "--names-follow", "--base=HEAD", *options, "--", *staged)
        project = self.team.project
        return project.lockwarden.run(*arguments, folder=project.directory, expected=expected, **environment)
