"""Problem descriptions for credentials and credentials helpers."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode

CREDENTIALS: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.ACCESS_REFUSED: ProblemDescription(
        "access denied",
        "The registry denied the request even though it needs no credentials. A proxy or firewall may be "
        "blocking access.",
        "Check whether a proxy or firewall is blocking the registry, or try from another network.",
    ),
    ProblemCode.CREDENTIALS_REQUIRED: ProblemDescription(
        "credentials required",
        "The registry or mirror requires credentials, but none are configured for its host.",
        "Add credentials to the CLI configuration, or log in with `terraform login` or `tofu login`.",
    ),
    ProblemCode.CREDENTIALS_REJECTED: ProblemDescription(
        "credentials rejected",
        "The registry or mirror rejected your credentials.",
        "Check that the credentials have not expired and that they grant read access.",
    ),
    ProblemCode.CREDENTIALS_UNUSABLE: ProblemDescription(
        "invalid credentials",
        "The configured credentials are malformed, or are not the type that the registry or mirror requires.",
        "Remove stray newlines or quotes from the credentials. If the registry does not accept tokens, configure "
        "a username and password.",
    ),
    ProblemCode.CREDENTIALS_WITHHELD: ProblemDescription(
        "credentials not sent",
        "The OCI registry handles logins through a token server on another host. Lockwarden does not send your "
        "credentials there without permission.",
        "If you trust the token server with your credentials, pass its hostname to `--token-host`.",
    ),
    ProblemCode.AUTHENTICATION_UNKNOWN: ProblemDescription(
        "unsupported authentication",
        "The OCI registry requested an unsupported type of authentication. Lockwarden supports only Basic and "
        "Bearer authentication.",
        "Check whether a proxy is intercepting the request.",
    ),
    ProblemCode.TOKEN_REALM_REFUSED: ProblemDescription(
        "unsafe token server",
        "Lockwarden did not log in to the OCI registry because the URL of the registry's token server is invalid "
        "or insecure.",
        "Ask the registry administrator to configure a valid HTTPS URL for the token server (the `realm` setting).",
    ),
    ProblemCode.TOKEN_UNUSABLE: ProblemDescription(
        "invalid token",
        "The login to the OCI registry failed because its token server did not return a usable access token.",
        "Check the registry address, and whether a proxy or login page is intercepting the request.",
    ),
    ProblemCode.HELPER_FAILED: ProblemDescription(
        "credentials helper failed",
        "The credentials helper exited with an error.",
        "Run the credentials helper manually to see its error message.",
    ),
    ProblemCode.HELPER_GARBAGE: ProblemDescription(
        "invalid credentials helper output",
        "The credentials helper's output cannot be parsed.",
        "Run the credentials helper manually and check that it prints a JSON object.",
    ),
    ProblemCode.HELPER_MISSING: ProblemDescription(
        "credentials helper missing",
        "The configured credentials helper is not installed.",
        "Install the credentials helper, or remove it from your Docker or CLI configuration.",
    ),
    ProblemCode.HELPER_NAME: ProblemDescription(
        "invalid credentials helper name",
        "The configured credentials helper name is not a valid program name.",
        "Correct the credentials helper's name in your Docker or CLI configuration.",
    ),
    ProblemCode.HELPER_NOT_STARTED: ProblemDescription(
        "credentials helper not started",
        "The credentials helper cannot be started.",
        "Check that the credentials helper has execute permission.",
    ),
    ProblemCode.HELPER_OUTPUT: ProblemDescription(
        "credentials helper output too large",
        "The credentials helper's output was ignored because it exceeds Lockwarden's size limit.",
        "Run the credentials helper manually and check that it prints only the credentials.",
    ),
    ProblemCode.HELPER_TIMEOUT: ProblemDescription(
        "credentials helper timed out",
        "The credentials helper did not finish in time.",
        "Run the credentials helper manually to see whether it is waiting for input.",
    ),
    ProblemCode.HELPER_TOKEN: ProblemDescription(
        "unsupported credentials helper token",
        "The credentials helper returned a token, but a username and password are required.",
        "Run `docker login` with a username and password, or add an `oci_credentials` block to the CLI configuration.",
    ),
}
