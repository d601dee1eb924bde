"""The last step of the fix hook in a pull request's job."""

from functools import partial

from msgspec.structs import replace

from lockwarden.cli.commands.fix import Output, report_check
from lockwarden.cli.shared.audits import run_with_progress
from lockwarden.cli.shared.hook_base import add_job_target
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.commands.hooks.check_hook import run_check_hook
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.sources.cache.hashed_packages import HashedPackages
from lockwarden.core.workspace.git.sharing import share_git_results
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths


@share_git_results()
def check_against_target(
    names: tuple[str, ...],
    raw_options: RawOptions,
    output: Output,
    hashed_packages: HashedPackages,
    *,
    recursive: bool,
    requires_modules: bool,
) -> ExitCode:
    """Report the checking hook's result, if the job has a target. Raises InputError like that hook.

    `fix` has applied only the rules on disk, which in a job are the pull request's own. The target's cannot replace
    them there, because a pull request that only repairs the policy would fail.
    """
    # `fix` reads every remote module by default. The checking hook reads only those on the target's hosts.
    raw_options = replace(
        raw_options,
        fetch_modules=raw_options.fetch_modules and requires_modules,
        with_modules=None if raw_options.fetch_modules else False,
    )
    raw_options = add_job_target(raw_options, names)
    if raw_options.automatic_base is None:
        return ExitCode.OK

    from lockwarden.core.commands.check.run import run_check  # Slow to import, and a commit has no target.

    options = load_options(raw_options, names, recursive=recursive).for_hook(None)
    checkout = UntrustedPaths.from_paths(["."])
    runtime = build_command_runtime(
        options, names, recursive=recursive, compares_commits=False, untrusted_programs=checkout
    )
    # No cache holds a network mirror's packages, and `fix` has just downloaded them.
    runtime = runtime.with_hashed_packages(hashed_packages)
    check = partial(run_check, runtime=runtime, recursive=recursive, run_step=run_with_progress)
    result = run_check_hook(names, options, runtime, check, recursive=recursive, run_step=run_with_progress)
    return report_check(result, output)
