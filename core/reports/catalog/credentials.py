"""Problem descriptions for credentials and credentials helpers."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode

CREDENTIALS: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.ACCESS_REFUSED: ProblemDescription(
        "access denied",
        "The registry denied the request, although it does not require credentials.",
        "Check whether a proxy or firewall is blocking the registry, or try from another network.",
    ),
    ProblemCode.CREDENTIALS_REQUIRED: ProblemDescription(
        "credentials required",
        "The source requires credentials, but none are configured for it.",
        "Add credentials to the CLI configuration, or log in with `terraform login` or `tofu login`.",
    ),
    ProblemCode.CREDENTIALS_REJECTED: ProblemDescription(
        "credentials rejected",
        "The source rejected the credentials.",
        "Check that the credentials have not expired and that they grant read access.",
    ),
    ProblemCode.CREDENTIALS_UNUSABLE: ProblemDescription(
        "invalid credentials",
        "The credentials are malformed, or are not the type that the source requires.",
        "Remove any stray newlines or quotes, or use a username and password.",
    ),
    ProblemCode.CREDENTIALS_WITHHELD: ProblemDescription(
        "credentials not sent",
        "The registry uses a token server on another host, so the credentials were not sent.",
        "If you trust that host, allow it with `--token-host`.",
    ),
    ProblemCode.AUTHENTICATION_UNKNOWN: ProblemDescription(
        "unsupported authentication",
        "The registry requested an authentication scheme other than Basic or Bearer.",
        "Check whether a proxy is intercepting the request.",
    ),
    ProblemCode.TOKEN_REALM_REFUSED: ProblemDescription(
        "unsafe token server",
        "The registry's token server URL cannot be used safely.",
        "Ask the registry operator to fix the `realm` URL.",
    ),
    ProblemCode.TOKEN_UNUSABLE: ProblemDescription(
        "invalid token",
        "The token server's response does not contain a usable token.",
        "Check the URL, and whether a proxy or login page is intercepting the request.",
    ),
    ProblemCode.HELPER_FAILED: ProblemDescription(
        "credentials helper failed",
        "The credentials helper exited with an error.",
        "Run the helper manually to see the error.",
    ),
    ProblemCode.HELPER_GARBAGE: ProblemDescription(
        "invalid credentials helper output",
        "The credentials helper's output cannot be parsed.",
        "Run the helper manually and check that it prints valid JSON.",
    ),
    ProblemCode.HELPER_MISSING: ProblemDescription(
        "credentials helper missing",
        "The configured credentials helper is not installed.",
        "Install the helper, or remove it from the configuration.",
    ),
    ProblemCode.HELPER_NAME: ProblemDescription(
        "invalid credentials helper name",
        "The configured credentials helper name is not a valid program name.",
        "Correct the name in the configuration.",
    ),
    ProblemCode.HELPER_NOT_STARTED: ProblemDescription(
        "credentials helper not started",
        "The credentials helper cannot be started.",
        "Check that the helper file is executable.",
    ),
    ProblemCode.HELPER_OUTPUT: ProblemDescription(
        "credentials helper output too large",
        "The credentials helper's output exceeds the size limit.",
        "Run the helper manually and check that it prints only the credentials.",
    ),
    ProblemCode.HELPER_TIMEOUT: ProblemDescription(
        "credentials helper timed out",
        "The credentials helper did not finish in time.",
        "Run the helper manually to see if it is waiting for input.",
    ),
    ProblemCode.HELPER_TOKEN: ProblemDescription(
        "unsupported credentials helper token",
        "The credentials helper returned a token, but a username and password are required.",
        "Log in with a username and password, or use an `oci_credentials` block.",
    ),
}
