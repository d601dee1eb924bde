"""Parse `provider_installation` blocks."""

from collections.abc import Sequence
from types import MappingProxyType
from typing import Final

from lockwarden.core.sources.cli_config.parser.decoding import DecodeProblem, decode_string
from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.sources.cli_config.parser.reading import ConfigurationDocument
from lockwarden.core.sources.cli_config.parser.settings import Method, ProviderInstallation, Setting
from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import InvalidAddressError

NAME: Final = "provider_installation"
_BLOCK_SUMMARY: Final = "Invalid provider_installation block"
_METHOD_SUMMARY: Final = "Invalid provider_installation method block"
_JSON_HINT: Final = 'wrap each JSON block in a list, as in {"provider_installation": [{"direct": [{…}]}]}, or use HCL'


def read_installations(
    document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics
) -> tuple[ProviderInstallation, ...]:
    """Return the file's `provider_installation` blocks, omitting invalid methods."""
    blocks = (item for item in document.items if item.name == NAME)
    parsed = (_read_block(item, document, diagnostics) for item in blocks)
    return tuple(block for block in parsed if block is not None)


def _read_block(
    item: HclItem, document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics
) -> ProviderInstallation | None:
    if item.assigned or not isinstance(item.value, HclBody):
        diagnostics.error(item.line, _BLOCK_SUMMARY, f"`{NAME}` must be a block without an equals sign")
        return None
    if item.labels and document.json:
        diagnostics.warning(
            item.line,
            _BLOCK_SUMMARY,
            "the JSON `provider_installation` block is not nested the way Terraform and OpenTofu expect, so "
            "no providers can be installed",
            hint=_JSON_HINT,
        )
    elif item.labels:
        diagnostics.error(item.line, _BLOCK_SUMMARY, f"a `{NAME}` block must not have labels")
    reader = _MethodReader(document.json, diagnostics)
    for method in item.value.items:
        reader.read(method)
    return ProviderInstallation(
        methods=tuple(reader.methods),
        origin=diagnostics.locate(item.line),
        dev_overrides=MappingProxyType(reader.dev_overrides),
    )


class _MethodReader:
    def __init__(self, json: bool, diagnostics: ConfigurationDiagnostics) -> None:
        self.methods: list[Method] = []
        self.dev_overrides: dict[ProviderAddress, Setting[str]] = {}
        self._json = json
        self._diagnostics = diagnostics
        self._method_count = 0
        """Includes methods with invalid patterns or URLs."""

    def read(self, item: HclItem) -> None:
        """Parse one method and record any problems."""
        if item.assigned or not isinstance(item.value, HclBody):
            hint = _JSON_HINT if self._json else ""
            self._report_error(
                item.line, _METHOD_SUMMARY, f"“{item.name}” must be a block without an equals sign", hint=hint
            )
            return
        if item.labels and not self._json:
            self._report_error(item.line, _METHOD_SUMMARY, f"the `{item.name}` block must not have labels")
        if item.name == "dev_overrides":
            self._read_overrides(item, item.value.items)
            return
        from lockwarden.core.sources.cli_config.parser.methods import MethodProblem, PatternProblem, read_method

        try:
            self.methods.append(read_method(item, item.value.items, self._diagnostics))
        except MethodProblem as problem:
            self._report_error(problem.line or item.line, problem.summary, problem.message, hint=problem.hint)
            self._method_count += isinstance(problem, PatternProblem)
        except DecodeProblem as problem:
            self._report_error(problem.line, _METHOD_SUMMARY, f"invalid `{item.name}` block: {problem.message}")
        else:
            self._method_count += 1

    def _read_overrides(self, item: HclItem, entries: Sequence[HclItem]) -> None:
        if self._method_count:
            self._report_error(
                item.line, _METHOD_SUMMARY, "`dev_overrides` must come before all other installation methods"
            )
            return
        try:
            overrides = [(entry, decode_string(entry.value, entry.name)) for entry in entries]
        except DecodeProblem as problem:
            self._report_error(problem.line, _METHOD_SUMMARY, f"invalid `dev_overrides` block: {problem.message}")
            return
        for entry, directory in overrides:
            try:
                addresses = [
                    ProviderAddress.parse(entry.name, default_registry=client.default_registry)
                    for client in self._diagnostics.clients
                ]
            except InvalidAddressError as error:
                self._report_error(
                    entry.line, "Invalid provider installation dev overrides", error.message, hint=error.hint
                )
            else:
                setting = Setting(directory, self._diagnostics.locate(entry.line))
                self.dev_overrides.update(dict.fromkeys(addresses, setting))

    def _report_error(self, line: int, summary: str, message: str, *, hint: str = "") -> None:
        self._diagnostics.error(line, summary, message, hint=hint)
