"""Warn if a fresh `init` gets, or may get, other provider requirements than the modules in `.terraform` have."""

from collections.abc import Iterator

from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, FloatingCopy
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def check_installed_modules(
    installed: ConfigurationRequirements, target: FixTarget, downloads: DownloadedModules
) -> Iterator[Problem]:
    """`installed` has the target's requirements as they were read before any download."""
    update = f"run `{target.client.command} get -update` in the root module"
    for copy in installed.floating_copies:
        is_replaced = copy.call in downloads.directories
        if is_replaced and _collect_requirements(installed, copy) != _collect_requirements(target.requirements, copy):
            yield Problem(
                code=ProblemCode.MODULE_COPY_OUTDATED,
                severity=Severity.WARNING,
                message=f"the installed copy of {copy.call} is outdated. Lockwarden used the provider requirements "
                "of the version that a fresh `init` installs",
                hint=update,
                path=target.format_path(copy.path),
                line=copy.line,
            )

    for copy in target.requirements.floating_copies:
        reason = "module downloads are off"
        hint = f"unless you have just installed the module, {update}, then try again"
        if failure := downloads.failures.get(copy.call):
            reason = failure.reason
            hint = failure.hint or hint
        yield Problem(
            code=ProblemCode.MODULE_COPY_UNCHECKED,
            severity=Severity.WARNING,
            message=f"the installed copy of {copy.call} was used, although a fresh `init` may install a newer one "
            f"({reason})",
            hint=hint,
            path=target.format_path(copy.path),
            line=copy.line,
        )


def _collect_requirements(required: ConfigurationRequirements, copy: FloatingCopy) -> set[object]:
    """Return what the module and its children require. The locations differ between a copy and a download."""
    in_module = (item for item in required.requirements if copy.contains(item))
    return {(item.addresses, item.constraints) for item in in_module}
