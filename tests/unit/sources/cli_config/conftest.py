"""Fixtures for in-memory CLI configurations."""

from collections.abc import Callable, Mapping

import pytest

from lockwarden.core.sources.cli_config.merging import merge_settings
from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics, IgnoredSetting
from lockwarden.core.sources.cli_config.parser.file_settings import read_settings
from lockwarden.core.sources.cli_config.parser.reading import parse_config_file
from lockwarden.core.sources.cli_config.parser.settings import CliConfig, FileSettings
from lockwarden.core.values.diagnostics import Diagnostic

ReadConfig = Callable[..., CliConfig]


@pytest.fixture
def read_config() -> ReadConfig:
    """Parse a main file, followed by `a.tfrc`, `b.tfrc` and so on in the configuration directory."""

    def read(main: str | None, *fragments: str, environ: Mapping[str, str] | None = None) -> CliConfig:
        variables = dict(environ or {})
        diagnostics: list[Diagnostic] = []
        ignored: list[IgnoredSetting] = []

        def parse_file(text: str, path: str) -> FileSettings:
            collector = ConfigurationDiagnostics(path)
            document = parse_config_file(text.encode("utf-8"), path=path)
            parsed = read_settings(document, collector, environ=variables)
            diagnostics.extend(collector.diagnostics)
            ignored.extend(collector.ignored)
            return parsed

        first = None if main is None else parse_file(main, "/home/.tofurc")
        rest = [parse_file(text, f"/home/.terraform.d/{'abcd'[index]}.tfrc") for index, text in enumerate(fragments)]
        return merge_settings(first, rest, environ=variables, diagnostics=diagnostics, ignored=ignored)

    return read
