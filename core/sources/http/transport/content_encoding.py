"""Decode `Content-Encoding: gzip` in bounded chunks.

Go's net/http decodes only gzip, so other encodings pass through unchanged. Lockwarden therefore hashes the same bytes
as Terraform.
"""

from collections.abc import AsyncGenerator, AsyncIterator
from typing import Final

MAX_RATIO: Final = 20
"""Maximum expansion ratio. A zip archive is already compressed, so its ratio is close to 1."""
RATIO_FLOOR: Final = 16 * 1024 * 1024
"""Decoded size below which the ratio is not enforced. Documents have tighter limits of their own."""
_GZIP: Final = "gzip"


class EncodingError(Exception):
    """The body cannot be decoded. The message is a noun phrase that describes the data."""


class TruncatedEncodingError(EncodingError):
    """The encoded data ends too early."""


def is_encoded(encoding: str) -> bool:
    """Check whether Go decodes this encoding, in which case Content-Length is not the content's size."""
    return encoding.lower() == _GZIP


async def decode_content(chunks: AsyncIterator[bytes], encoding: str) -> AsyncGenerator[bytes]:
    """Yield decoded chunks no larger than 1 MiB or the input chunk. Raises EncodingError."""
    if not is_encoded(encoding):
        async for chunk in chunks:
            yield chunk
        return
    from lockwarden.core.sources.http.transport.gunzip import DamagedStreamError, Gunzip

    gunzip = Gunzip()
    output_size = input_size = 0
    async for chunk in chunks:
        input_size += len(chunk)
        try:
            for output in gunzip.feed(chunk):
                output_size += len(output)
                if output_size > RATIO_FLOOR and output_size > MAX_RATIO * input_size:
                    raise EncodingError(f"gzip data that expands to more than {MAX_RATIO} times its size")
                yield output
        except DamagedStreamError as error:
            raise EncodingError("corrupt gzip data") from error
    if not gunzip.complete:
        raise TruncatedEncodingError("truncated gzip data")
