"""A team whose provider is signed, although OpenTofu's registry has no key for it."""

from dataclasses import dataclass, replace
from pathlib import Path

from builders.versioned_releases import LOCK_FILE, list_hashes, render_entry, render_header
from end_to_end.support.repositories.fix_project import LOCKED, Project, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.workspace.files import policy_keys
from lockwarden.demo.keys import SigningKey
from lockwarden.demo.world import World

ADDRESS = "registry.opentofu.org/acme/widget"
OLD, NEW = "old for tofu", "new for tofu"


@dataclass
class KeylessTeam(Team):
    key: SigningKey
    stranger: SigningKey
    key_path: Path
    """The publisher's key, outside the repository."""
    world: World | None = None

    @classmethod
    def start(cls, project: Project, downloads: Path) -> KeylessTeam:
        """Commit the root `dev`, with no policy."""
        key, stranger = (project.releases[name].offered[0] for name in (OLD, "old, other key"))
        project.releases = {name: replace(project.releases[name], offered=()) for name in (OLD, NEW)}
        Team.create(project)
        team = cls(project, key, stranger, downloads / "publisher.asc")
        team.key_path.write_text(key.armor)
        team.serve()
        team.lock("dev", OLD)
        team.merge()
        return team

    def serve(self, **changes: object) -> None:
        """Publish both releases, with changes to the old one."""
        self.project.releases[OLD] = replace(self.project.releases[OLD], **changes)
        self.world = self.project.publish(OLD, NEW)

    def lock(self, root: str, release: str) -> None:
        published = self.project.releases[release]
        text = render_header("tofu") + render_entry(published, list_hashes(published, LOCKED), "")
        self.project.write({f"{root}/main.tf": require_widget() + BACKEND, f"{root}/{LOCK_FILE}": text})

    def write_pin(self, key: SigningKey, armor: str = "", *, extra: str = "", directory: str = ".") -> None:
        setting = '  public_key = "key.asc"\n' if armor else ""
        block = f'signing_key "{key.fingerprint}" {{\n{setting}  providers = ["{ADDRESS}"]\n}}\n'
        self.project.write({f"{directory}/{POLICY}": block + extra})
        if armor:
            self.project.write({f"{directory}/key.asc": armor})

    @property
    def export_path(self) -> Path:
        return self.project.directory / f".lockwarden/keys/{self.key.fingerprint}.asc"

    @property
    def policy(self) -> str:
        return (self.project.directory / POLICY).read_text()


def break_gpg(monkeypatch, error: Exception) -> list[dict]:
    """Fail only the verifications with a policy's key. Return the attempts."""
    attempts = []

    def fail(_, **arguments):
        attempts.append(arguments)
        raise error

    policy_keys._verify.cache_clear()
    monkeypatch.setattr(SignatureVerifier, "verify_blocking", fail)
    return attempts
