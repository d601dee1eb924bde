"""`lockwarden approve-sign`: display the approvals file and sign it after confirmation."""

from collections.abc import Iterator
from datetime import date

from lockwarden.cli.shared.interruption import report_written_paths
from lockwarden.cli.shared.output import is_interactive, write_stdout
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.changes.similar_names import describe_non_ascii_letters
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.system.environment import get_environ, get_utc_now
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.files.approvals_signing import (
    SigningRequest,
    SigningResult,
    prepare_signing,
    sign_approvals,
)


def approve_sign(path: str, *, key: str, signer: str, serial: int, yes: bool) -> int:
    """Run the command. Return 1 if the user declines to sign.

    Raises InputError (also if there is no terminal to prompt on), ToolError, FileChangedError or SaveError.
    """
    environ = get_environ()
    to_sign = prepare_signing(path, serial=serial, signer=signer, environ=environ)
    write_stdout(join_escaped(_format_approvals(to_sign)))
    interactive = is_interactive()
    if not yes:
        if not interactive:
            raise InputError(
                "cannot ask for confirmation without a terminal, so the approvals were not signed",
                hint="review every approval above (the signature covers them all), then run again with `--yes`",
            )
        import click

        if not click.confirm("Sign all of these approvals?", default=False):
            return int(ExitCode.FINDINGS)
    signed = sign_approvals(to_sign, key=key, environ=environ, on_terminal=interactive)
    with report_written_paths((signed.approvals, signed.signature)):
        write_stdout(join_escaped(_format_signed(signed, to_sign)))
    return int(ExitCode.OK)


def _format_approvals(to_sign: SigningRequest) -> Iterator[str]:
    records = to_sign.before.records
    today = get_utc_now().date()
    count = len(records)
    yield f"{to_sign.path}: {count} approval{'s'[: count != 1]} to sign with serial number {to_sign.serial}"
    for record in records:
        yield from _format_approval(record, today)


def _format_approval(record: Approval, today: date) -> Iterator[str]:
    platform = f" for {record.platform}" if record.platform is not None else ""
    status = (
        "" if record.is_valid_on(today) else " (dated in the future)" if record.is_future_dated(today) else " (expired)"
    )
    yield f"  {record.address} {record.version}{platform}"
    if notes := _describe_lookalikes(record.address):
        yield f"    check the provider address for lookalike characters: {'; '.join(notes)}"
    for hash_ in sorted(record.hashes):
        yield f"    {hash_}"
    yield (
        f"    verdict “{record.verdict.text}”, approved by {record.by} on {record.at:%Y-%m-%d}, until "
        f"{record.expires_on}{status}: {record.reason}"
    )


def _describe_lookalikes(address: ProviderAddress) -> tuple[str, ...]:
    """Return the Punycode host and any non-Latin letters, which expose a lookalike address."""
    ascii_form = (f"the host in Punycode is {address.hostname.ascii}",) if address.hostname.international else ()
    return (*ascii_form, *describe_non_ascii_letters(str(address)))


def _format_signed(signed: SigningResult, to_sign: SigningRequest) -> Iterator[str]:
    yield f"{signed.approvals}: written, serial {to_sign.serial}" + (
        f", signer {to_sign.signer}" if to_sign.signer else ""
    )
    yield f"{signed.signature}: signed by {signed.ssh_signature.key.fingerprint}"
    yield (
        "Commit the approvals file and its signature. The signature is trusted only if the policy in the base "
        "revision lists this key:"
    )
    yield f'  signing_key "{signed.ssh_signature.key.fingerprint}" {{'
    yield '    scheme    = "sshsig"'
    yield f'    owner     = "{to_sign.signer or "name of the key owner"}"'
    yield '    providers = ["*/*/*"]'
    yield "  }"
