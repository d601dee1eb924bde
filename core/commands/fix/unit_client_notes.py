"""Say when a new unit is locked for another client than Terragrunt would start on this machine."""

from collections.abc import Iterable, Iterator
from pathlib import Path

from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.reports.model.result import SkippedPaths
from lockwarden.core.system.processes import find_program
from lockwarden.core.values import Client
from lockwarden.core.workspace.context_finder import ContextFinder


def note_guessed_clients(targets: Iterable[FixTarget], finder: ContextFinder) -> Iterator[SkippedPaths]:
    has_guess = any(_is_guessed_terraform_unit(target, finder) for target in targets)
    if has_guess and find_program(Client.OPENTOFU.command, finder.environ):
        yield SkippedPaths(
            count=0,
            message="new units follow the repository and use Terraform, but Terragrunt prefers the `tofu` on PATH. "
            "Set `terraform_binary` or TG_TF_PATH. If you use OpenTofu, run `fix --client opentofu` in those units",
        )


def _is_guessed_terraform_unit(target: FixTarget, finder: ContextFinder) -> bool:
    if target.original is not None or target.client is not Client.TERRAFORM or finder.client is not None:
        return False
    model = finder.get_model()
    is_unit = any(model.inspect(root).is_run_by_terragrunt for root in target.roots)
    return is_unit and model.find_declared_client(Path(target.lock_file.path)) is None
