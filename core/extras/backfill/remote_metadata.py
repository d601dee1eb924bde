"""Download registry metadata, either as a single file or as a repository archive."""

import asyncio
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from urllib.parse import unquote, urlsplit

from lockwarden.core.extras.backfill.metadata.model import MAX_SIZE, parse_metadata_path
from lockwarden.core.extras.backfill.settings import WorkRuntime, WorkSettings
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.values.errors import ArchiveError, InputError, SourceError, Stage
from lockwarden.core.values.urls.parsing import redact_url

_OK = 200


def is_url(location: str) -> bool:
    return location.lower().startswith(("https://", "http://"))


@asynccontextmanager
async def download_metadata(url: str, settings: WorkSettings, runtime: WorkRuntime) -> AsyncIterator[Path]:
    """Yield a temporary directory containing the metadata. Raises InputError if the download fails."""
    with tempfile.TemporaryDirectory(prefix="lockwarden-") as directory:
        client = HttpClient(runtime.build_http_settings(settings), now=runtime.now, transport=runtime.transport)
        try:
            async with client as http, PackageStore(None, now=runtime.now, limits=settings.store_limits) as store:
                if urlsplit(url).path.lower().endswith(".json"):
                    await _download_file(http, url, Path(directory))
                else:
                    stored = await download(http, url, store, promised=lambda _: True)
                    if await store.unpack(stored.zh, Path(directory), kind="") is None:
                        raise InputError(
                            f"cannot extract the download from {redact_url(url)}: its temporary file no longer exists"
                        )
        except (SourceError, ArchiveError) as error:
            raise InputError(
                f"cannot download metadata from {redact_url(url)}: {error.message}",
                hint="pass the URL of a metadata file (…/providers/a/acme/widget.json), or of a .tar.gz or .zip "
                "archive of the registry repository",
            ) from error
        yield Path(directory)


async def _download_file(http: HttpClient, url: str, directory: Path) -> None:
    path = unquote(urlsplit(url).path)
    parts = parse_metadata_path(path)
    if parts is None or any(part in {".", ".."} for part in parts):
        raise InputError(
            f"{redact_url(url)} is not a metadata file URL",
            hint="use a URL that ends with providers/LETTER/NAMESPACE/NAME.json",
        )
    document = await http.get_document(url, stage=Stage.METADATA, limit=MAX_SIZE)
    if document.status != _OK:
        raise InputError(
            f"{redact_url(url)} returned HTTP {document.status}", hint="check that the file still exists at this URL"
        )
    target = directory / "providers" / parts[0][:1].lower() / parts[0] / f"{parts[1]}.json"
    await asyncio.to_thread(_write_file, target, document.body)


def _write_file(target: Path, body: bytes) -> None:
    target.parent.mkdir(parents=True)
    target.write_bytes(body)
