"""Parse and expand the `repository_template` of an OCI mirror.

OpenTofu treats it as an HCL 2 template. Lockwarden supports literal text and the three variables. Other expressions,
such as conditionals, are reported as unsupported.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.sources.cli_config.parser.repositories import RepositoryAddressError, RepositoryPrefix
from lockwarden.core.values import Action, Hint, ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern
from lockwarden.core.values.text.late_patterns import LazyPattern

SYMBOLS: Final = ("hostname", "namespace", "type")
MAX_LENGTH: Final = 4096

_PIECE: Final = LazyPattern(
    r"(?P<escape>\$\$\{|%%\{)|\$\{[ \t\n]*+(?P<symbol>[^\W\d][\w-]*+)[ \t\n]*+\}"
    r"|(?P<other>[$%]\{)|(?P<text>[^$%]++|[$%])"
)
_ROOT: Final = LazyPattern(r"\$\{~?[ \t\n]*(?P<name>[^\W\d][\w-]*)[ \t\n]*(?P<next>.?)")
_EXAMPLE: Final = {"hostname": "example.com", "namespace": "example-namespace", "type": "example-type"}
_AVAILABLE_VARIABLES: Final = "Only `hostname`, `namespace` and `type` are available"
_SYMBOL_NOUNS: Final = {"hostname": "host", "namespace": "namespace", "type": "provider"}


class TemplateProblem(ValueError):  # noqa: N818
    """OpenTofu would reject the template."""


class Symbol(Struct, frozen=True):
    """A placeholder for part of the provider address."""

    name: str


class RepositoryTemplate(Struct, frozen=True, kw_only=True):
    """Maps provider addresses to OCI repositories."""

    text: str
    pieces: tuple[str | Symbol, ...]
    unsupported: str = ""
    """Why Lockwarden cannot expand the template, even though OpenTofu might. Empty if it can."""

    @property
    def symbols(self) -> frozenset[str]:
        return frozenset(piece.name for piece in self.pieces if isinstance(piece, Symbol))

    def expand(self, address: ProviderAddress) -> RepositoryPrefix:
        """Return the provider's repository. Raises InputError if it cannot be mapped.

        Characters that are invalid in a repository name cannot be escaped.
        """
        if self.unsupported:
            raise InputError(
                f"cannot expand the repository template {self.text}: {self.unsupported}",
                hint=Hint("specify the repository with `--source oci://REGISTRY/REPOSITORY`", Action.ADD_OCI_SOURCE),
            )
        values = {"hostname": address.hostname.ascii, "namespace": address.namespace, "type": address.type}
        text = self._substitute(values)
        try:
            repository = RepositoryPrefix.parse(text)
        except RepositoryAddressError as error:
            raise InputError(
                f"the repository template {self.text} expands to the invalid address “{text}” for {address}: "
                f"{error.message}",
                hint=f"add {address} to this mirror's `exclude` list",
            ) from error
        if not repository.path:
            raise InputError(f"the repository template {self.text} has no repository path after the registry")
        return repository

    def _substitute(self, values: dict[str, str]) -> str:
        return "".join(values[piece.name] if isinstance(piece, Symbol) else piece for piece in self.pieces)

    def _check(self, include: Iterable[ProviderPattern]) -> None:
        """Raise TemplateProblem if providers would share a repository or the expansion is invalid."""
        patterns = tuple(include)
        for name in SYMBOLS:
            literals = {getattr(pattern, name) for pattern in patterns} - {WILDCARD}
            if name not in self.symbols and len(literals) != 1:
                raise TemplateProblem(
                    f"the template must use ${{{name}}} unless `include` selects exactly one {_SYMBOL_NOUNS[name]}"
                )
        try:
            RepositoryPrefix.parse(self._substitute(_EXAMPLE))
        except RepositoryAddressError as error:
            raise TemplateProblem(f"the template must expand to REGISTRY/REPOSITORY: {error.message}") from error


def parse_template(text: str, *, include: Sequence[ProviderPattern] | None) -> RepositoryTemplate:
    """Parse a template and check it against the mirror's `include` patterns (None if those are invalid).

    Raises TemplateProblem if OpenTofu would reject it. Success does not mean that every provider can be mapped.
    """
    if len(text) > MAX_LENGTH:
        raise TemplateProblem(f"the OCI repository template exceeds the limit of {MAX_LENGTH} characters")
    pieces: list[str | Symbol] = []
    unsupported = ""
    for match in _PIECE.finditer(text):
        match match.lastgroup:
            case "symbol":
                pieces.append(Symbol(_validate_symbol(match["symbol"])))
            case "escape":
                pieces.append(match["escape"][1:])
            case "other":
                unsupported = unsupported or _explain_unsupported(text, match.start())
            case _:
                pieces.append(match[0])
    template = RepositoryTemplate(text=text, pieces=tuple(pieces), unsupported=unsupported)
    if include is not None and not unsupported:
        template._check(include)
    return template


def _validate_symbol(name: str) -> str:
    if name not in SYMBOLS:
        raise TemplateProblem(f"unknown variable “{name}”. {_AVAILABLE_VARIABLES}")
    return name


def _explain_unsupported(text: str, start: int) -> str:
    """Return why an expression is unsupported. Raises TemplateProblem if OpenTofu would certainly reject it."""
    if root := _ROOT.match(text, start):
        if root["next"] == "(":
            raise TemplateProblem(f"function calls such as “{root['name']}” are not allowed")
        _validate_symbol(root["name"])
    if "}" not in text[start:]:
        raise TemplateProblem("unclosed ${ or %{ expression")
    return "Lockwarden supports only ${hostname}, ${namespace} and ${type} as placeholders"
