"""Compare the TUI's header with what `git commit` then does."""

from dataclasses import dataclass

from simulation.team import BrokenPromiseError, Team

PLACES = ("nowhere", "at the top", "in one root", "before git add")
"""Where an engineer opens the TUI. The first three are after staging."""


@dataclass(frozen=True)
class Header:
    text: str
    is_in_one_root: bool
    unstaged: list[str]
    has_lock_files: bool

    @classmethod
    def read(cls, team: Team, *, root: str | None = None, has_token: bool) -> Header:
        unstaged = team.git("ls-files", "--modified", "--others", "--exclude-standard").splitlines()
        text = team.ask_tui(root, has_token=has_token)
        return cls(text, root is not None, unstaged, has_lock_files=bool(team.read().lock_files))

    def compare(self, *, is_accepted: bool) -> None:
        if not self._is_right(is_accepted=is_accepted):
            outcome = "accepts" if is_accepted else "refuses"
            raise BrokenPromiseError(5, f"the TUI disagrees with Git, which {outcome} the commit", self.text)

    def _is_right(self, *, is_accepted: bool) -> bool:
        # These three headers make no claim about the hook. They must have their reason.
        if self.text.startswith(("Partly staged: git add ", "Partly staged: add ")):
            named = self.text.partition(" add ")[2].split()[0]
            return any(path.endswith(named.rpartition("../")[2]) for path in self.unstaged)
        if self.text.startswith("Do not stage yet"):
            return bool(self.unstaged)
        if self.text.startswith("Not reviewed"):
            return self.is_in_one_root
        # A root that the change leaves alone has no verdict. Without any lock file, the TUI does not open.
        if not self.text:
            return is_accepted or self.is_in_one_root or not self.has_lock_files
        return self.text.startswith("Ready to commit") == is_accepted
