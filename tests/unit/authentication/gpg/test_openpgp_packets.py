import base64
from datetime import UTC, datetime
from typing import Any

import pytest
from builders.tables import table
from hypothesis import given
from hypothesis import strategies as st

from lockwarden.core.authentication.gpg.armor import ArmorError, armor_kind, decode_armor
from lockwarden.core.authentication.gpg.detached import read_detached
from lockwarden.core.authentication.gpg.keyblock import inspect_key_block
from lockwarden.core.authentication.gpg.packets import MAX_PACKETS, MalformedPacketError, read_packets
from lockwarden.core.authentication.gpg.signature_packets import read_signature

SIGNER = bytes(range(20))
SIGNER_ID = SIGNER.hex().upper()[-16:]
HELLO_ARMOR = b"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\naGVsbG8=\n=R/WK\n-----END PGP PUBLIC KEY BLOCK-----\n"
"""`hello`, with the checksum from `gpg --enarmor`."""


def packet(tag: int, body: bytes) -> bytes:
    return bytes([0xC0 | tag, 0xFF]) + len(body).to_bytes(4, "big") + body


def subpacket(kind: int, body: bytes) -> bytes:
    return bytes([len(body) + 1, kind]) + body


CREATED = subpacket(2, (1_700_000_000).to_bytes(4, "big"))
FINGERPRINT = subpacket(33, b"\x04" + SIGNER)
ISSUER = subpacket(16, SIGNER[-8:])


def signature(
    hashed: bytes = CREATED + FINGERPRINT,
    unhashed: bytes = ISSUER,
    *,
    kind: int = 0,
    digest: int = 10,
    algorithm: int = 1,
    numbers: bytes = b"\x00\x08\xff",
    version: int = 4,
) -> bytes:
    body = bytes([version, kind, algorithm, digest]) + len(hashed).to_bytes(2, "big") + hashed
    return packet(2, body + len(unhashed).to_bytes(2, "big") + unhashed + b"\xab\xcd" + numbers)


V6_FINGERPRINT = subpacket(33, b"\x06" + b"\x07" * 32)


def v6_signature(
    *,
    hashed: bytes = CREATED + V6_FINGERPRINT,
    salt: bytes = bytes(32),
    algorithm: int = 27,
    digest: int = 10,
    numbers: bytes = bytes(64),
) -> bytes:
    body = bytes([6, 0, algorithm, digest]) + len(hashed).to_bytes(4, "big") + hashed + bytes(4)
    return packet(2, body + b"\xab\xcd" + bytes([len(salt)]) + salt + numbers)


V3_SIGNATURE = packet(
    2, bytes([3, 5, 0]) + (1_700_000_000).to_bytes(4, "big") + SIGNER[-8:] + bytes([1, 2, 1, 2, 0, 8, 9])
)


class TestPackets:
    @table(
        ("header", "length"),
        [
            (b"\x88\x05", 5),
            (b"\x89\x01\x00", 256),
            (b"\x8a\x00\x01\x00\x00", 65536),
            (b"\xc2\x05", 5),
            (b"\xc2\xc0\x00", 192),
            (b"\xc2\xdf\xff", 8383),
            (b"\xc2\xff\x00\x00\x01\x00", 256),
        ],
    )
    def test_all_definite_lengths_are_read(self, header: bytes, length: int) -> None:
        (parsed,) = read_packets(header + bytes(length))
        assert (parsed.tag, len(parsed.body), parsed.raw) == (2, length, header + bytes(length))

    @table(
        "data",
        [
            b"text",
            b"\x88",
            b"\x89\x01",
            b"\x88\x05abcd",
            b"\xc2",
            b"\xc2\xc0",
            b"\xc2\xff\x00",
            b"\x8b\x00",
            b"\xc2\xe1ab",
        ],
    )
    def test_truncated_or_indefinite_packet_is_malformed(self, data: bytes) -> None:
        with pytest.raises(MalformedPacketError):
            list(read_packets(data))

    def test_packets_before_a_malformed_one_are_still_yielded(self) -> None:
        reader = read_packets(packet(2, b"first") + b"\x00")
        assert next(reader).body == b"first"
        with pytest.raises(MalformedPacketError):
            next(reader)

    def test_packet_count_is_limited(self) -> None:
        assert sum(1 for _ in read_packets(b"\xc2\x00" * MAX_PACKETS)) == MAX_PACKETS
        with pytest.raises(MalformedPacketError, match=f"more than {MAX_PACKETS} "):
            list(read_packets(b"\xc2\x00" * (MAX_PACKETS + 1)))

    @given(st.binary(max_size=300))
    def test_arbitrary_bytes_round_trip_or_are_rejected(self, data: bytes) -> None:
        try:
            chunks = [parsed.raw for parsed in read_packets(data)]
        except MalformedPacketError:
            return
        assert b"".join(chunks) == data


class TestSignaturePackets:
    def test_parses_issuer_digest_and_time(self) -> None:
        (sig_packet,) = read_packets(signature())
        parsed = read_signature(sig_packet)
        assert (parsed.version, parsed.kind, parsed.digest) == (4, 0, "sha512")
        assert (parsed.key_id, parsed.fingerprint) == (SIGNER_ID, SIGNER.hex().upper())
        assert parsed.created == datetime(2023, 11, 14, 22, 13, 20, tzinfo=UTC)

    def test_key_id_without_fingerprint(self) -> None:
        (sig_packet,) = read_packets(signature(CREATED, ISSUER))
        parsed = read_signature(sig_packet)
        assert (parsed.key_id, parsed.fingerprint) == (SIGNER_ID, "")

    def test_last_issuer_wins(self) -> None:
        (sig_packet,) = read_packets(signature(CREATED + FINGERPRINT, subpacket(16, b"\x11" * 8)))
        parsed = read_signature(sig_packet)
        assert (parsed.key_id, parsed.fingerprint) == ("11" * 8, "")

    def test_missing_issuer_gives_empty_key_id(self) -> None:
        (sig_packet,) = read_packets(signature(CREATED, b""))
        assert (read_signature(sig_packet).key_id, read_signature(sig_packet).expires) == ("", None)

    def test_unhashed_creation_time_is_malformed(self) -> None:
        (sig_packet,) = read_packets(signature(FINGERPRINT, CREATED))
        with pytest.raises(MalformedPacketError, match="creation time"):
            read_signature(sig_packet)

    def test_encoding_drops_unhashed_subpackets_except_issuer(self) -> None:
        (sig_packet,) = read_packets(signature(unhashed=subpacket(0x80 | 100, b"x") + ISSUER))
        (plain,) = read_packets(read_signature(sig_packet).encode_with_issuer(SIGNER_ID))
        assert plain.raw == signature()

    def test_long_subpackets_are_read(self) -> None:
        long_one = b"\xc1\x00" + bytes([100]) + bytes(447) + b"\xff\x00\x00\x00\x03" + bytes([101]) + b"ab"
        (sig_packet,) = read_packets(signature(CREATED + FINGERPRINT + long_one))
        kinds = [(sub.kind, len(sub.body)) for sub in read_signature(sig_packet).subpackets]
        assert kinds == [(2, 4), (33, 21), (100, 447), (101, 2), (16, 8)]

    def test_unknown_digest_is_named_by_number(self) -> None:
        (sig_packet,) = read_packets(signature(digest=99))
        assert read_signature(sig_packet).digest == "digest 99"

    def test_parses_v3_issuer_and_digest(self) -> None:
        (sig_packet,) = read_packets(V3_SIGNATURE)
        parsed = read_signature(sig_packet)
        assert (parsed.version, parsed.key_id, parsed.digest) == (3, SIGNER_ID, "sha1")

    @table("version", [2, 7])
    def test_unknown_version_is_not_parsed(self, version: int) -> None:
        (sig_packet,) = read_packets(packet(2, bytes([version]) + b"rest"))
        parsed = read_signature(sig_packet)
        assert (parsed.version, parsed.digest, parsed.key_id) == (version, "", "")

    def test_parses_v6_issuer_and_digest(self) -> None:
        (sig_packet,) = read_packets(v6_signature())
        parsed = read_signature(sig_packet)
        assert (parsed.version, parsed.fingerprint, parsed.key_id) == (6, "07" * 32, "07" * 8)
        assert (parsed.digest, parsed.overlong) == ("sha512", False)

    @table(
        "overrides",
        [
            {"salt": bytes(16)},
            {"hashed": V6_FINGERPRINT},
            {"hashed": CREATED},
            {"hashed": CREATED + subpacket(33, b"\x04" + SIGNER)},
            {"hashed": CREATED + V6_FINGERPRINT + ISSUER},
            {"numbers": bytes(63)},
            {"algorithm": 1, "numbers": b"\x01\x00\x80"},
        ],
    )
    def test_v6_rejected_by_opentofu_is_malformed(self, overrides: dict[str, Any]) -> None:
        (sig_packet,) = read_packets(v6_signature(**overrides))
        with pytest.raises(MalformedPacketError):
            read_signature(sig_packet)

    @table("overrides", [{"algorithm": 99}, {"digest": 2}, {"digest": 1}])
    def test_v6_with_unknown_algorithm_is_skipped(self, overrides: dict[str, Any]) -> None:
        (sig_packet,) = read_packets(v6_signature(**overrides, numbers=b""))
        assert (read_signature(sig_packet).version, read_signature(sig_packet).key_id) == (6, "")

    @table(("numbers", "overlong"), [(b"\x00\x08\xff", False), (b"\x00\x00", False), (b"\x00\x08\xff\x00", True)])
    def test_trailing_bytes_after_mpis_are_detected(self, numbers: bytes, overlong: bool) -> None:
        (sig_packet,) = read_packets(signature(numbers=numbers))
        assert read_signature(sig_packet).overlong is overlong

    @table("numbers", [b"", b"\x00", b"\x00\x09\xff"])
    def test_truncated_mpis_are_malformed(self, numbers: bytes) -> None:
        (sig_packet,) = read_packets(signature(numbers=numbers))
        with pytest.raises(MalformedPacketError):
            read_signature(sig_packet)

    @table(
        ("kind", "body", "plain", "critical"),
        [
            # Results for the non-critical and critical variants. "skipped" means that both clients skip the signature,
            # and "malformed" that only one does.
            (4, b"\x01", "read", "malformed"),
            (4, b"\x00", "malformed", "skipped"),
            (23, b"\x80", "read", "malformed"),
            (24, b"key server", "read", "malformed"),
            (35, b"\x04" + SIGNER, "read", "malformed"),
            (35, b"\x06" + bytes(32), "read", "malformed"),
            (28, b"maker", "read", "read"),
            (39, b"\x09\x02", "read", "read"),
            (60, b"?", "read", "skipped"),
        ],
    )
    def test_subpacket_is_malformed_if_clients_disagree(
        self, kind: int, body: bytes, plain: str, critical: str
    ) -> None:
        assert (self.classify(subpacket(kind, body)), self.classify(subpacket(0x80 | kind, body))) == (plain, critical)
        detached = read_detached(signature(unhashed=ISSUER + subpacket(0x80 | kind, body)))
        assert (len(detached.readable), detached.defect) == (1, "")

    @staticmethod
    def classify(hashed: bytes) -> str:
        detached = read_detached(signature(CREATED + FINGERPRINT + hashed))
        if detached.defect:
            return "malformed"
        return "read" if detached.readable else "skipped"

    @table(
        "body",
        [
            b"",
            b"\x04\x00\x01",
            b"\x04\x00\x01\x0a\x00\x09short",
            b"\x04\x00\x01\x0a\x00\x00\x00\x09",
            b"\x04\x00\x01\x0a\x00\x00\x00\x00\xab",
            b"\x03\x05\x00",
        ],
    )
    def test_inconsistent_lengths_are_malformed(self, body: bytes) -> None:
        (sig_packet,) = read_packets(packet(2, body))
        with pytest.raises(MalformedPacketError):
            read_signature(sig_packet)

    @table("hashed", [b"\x00", b"\x09\x02abc", b"\xc0", b"\xff\x00", subpacket(16, b"abc"), subpacket(33, b"\x04abc")])
    def test_invalid_subpacket_length_is_malformed(self, hashed: bytes) -> None:
        (sig_packet,) = read_packets(signature(hashed))
        with pytest.raises(MalformedPacketError):
            read_signature(sig_packet)


class TestSignatureFiles:
    def test_lists_issuers_and_digests_in_order(self) -> None:
        other = signature(CREATED, subpacket(16, b"\x22" * 8), digest=2)
        detached = read_detached(signature() + other)
        assert detached.issuers == (SIGNER.hex().upper(), "22" * 8)
        assert detached.digest_algorithms == ("sha512", "sha1")
        assert (len(detached.readable), detached.defect, detached.skipped) == (2, "", ())

    def test_empty_file_has_no_defect(self) -> None:
        detached = read_detached(b"")
        assert (detached.readable, detached.defect, detached.issuers) == ((), "", ())

    def test_trailing_bytes_are_a_defect(self) -> None:
        detached = read_detached(signature() + b"trailing")
        assert len(detached.readable) == 1
        assert "not valid OpenPGP" in detached.defect

    @table(
        ("data", "reason"),
        [
            (V3_SIGNATURE, "version 3"),
            (packet(2, b"\x07rest"), "version 7"),
            (v6_signature(algorithm=99), "version 6"),
            (signature(digest=1), "md5"),
            (signature(digest=3), "ripemd160"),
            (signature(digest=99), "digest 99"),
            (signature(algorithm=16), "algorithm 16"),
            (signature(CREATED + subpacket(0x80 | 60, b"?")), "critical subpacket 60"),
        ],
    )
    def test_unsupported_signature_is_skipped_with_reason(self, data: bytes, reason: str) -> None:
        detached = read_detached(data + signature())
        assert len(detached.readable) == 1
        (message,) = detached.skipped
        assert reason in message

    def test_skipped_signature_reports_weak_digest(self) -> None:
        assert read_detached(signature(digest=1)).digest_algorithms == ("md5",)

    @pytest.mark.parametrize("ignored", [packet(10, b"PGP"), packet(12, b"t"), packet(60, b"private")])
    def test_marker_trust_and_private_packets_are_ignored(self, ignored: bytes) -> None:
        detached = read_detached(ignored + signature())
        assert (len(detached.readable), detached.defect) == (1, "")

    def test_parsing_stops_after_overlong_signature(self) -> None:
        detached = read_detached(signature(numbers=b"\x00\x08\xffXYZ") + signature())
        assert len(detached.readable) == 1
        assert "trailing data" in detached.defect

    def test_non_signature_packet_is_a_defect(self) -> None:
        detached = read_detached(packet(11, b"document") + signature())
        assert detached.readable == ()
        assert "packet type 11" in detached.defect

    def test_armored_file_is_a_defect_but_lists_issuers(self) -> None:
        text = b"-----BEGIN PGP SIGNATURE-----\n\n" + base64.encodebytes(signature()) + b"-----END PGP SIGNATURE-----\n"
        detached = read_detached(text)
        assert "ASCII-armored" in detached.defect
        assert (detached.readable, detached.issuers, detached.digest_algorithms) == (
            (),
            (SIGNER.hex().upper(),),
            ("sha512",),
        )

    def test_broken_armor_is_reported_as_armor(self) -> None:
        detached = read_detached(b"-----BEGIN PGP SIGNATURE-----\n\n!!!")
        assert "ASCII-armored" in detached.defect
        assert detached.issuers == ()

    def test_clear_signed_document_is_detected(self) -> None:
        assert "clear-signed" in read_detached(b"-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\nhi\n").defect

    @given(st.binary(max_size=200))
    def test_reading_any_file_never_raises(self, data: bytes) -> None:
        detached = read_detached(data)
        assert detached.readable == () or data != b""

    @given(st.data())
    def test_corrupt_signature_never_raises(self, data: st.DataObject) -> None:
        content = bytearray(signature() + signature(digest=2))
        for _ in range(data.draw(st.integers(1, 4))):
            content[data.draw(st.integers(0, len(content) - 1))] = data.draw(st.integers(0, 255))
        assert len(read_detached(bytes(content)).readable) <= len(content)


class TestArmor:
    def test_surrounding_text_is_ignored(self) -> None:
        block = decode_armor(b"before\n" + HELLO_ARMOR + b"after\n")
        assert (block.kind, block.data) == ("PGP PUBLIC KEY BLOCK", b"hello")

    def test_only_first_block_is_decoded(self) -> None:
        assert decode_armor(HELLO_ARMOR + HELLO_ARMOR.replace(b"aGVsbG8=", b"b3RoZXI=")).data == b"hello"

    @table(
        "text",
        [
            HELLO_ARMOR.replace(b"\n", b"\r\n"),
            HELLO_ARMOR.replace(b"=R/WK\n", b""),
            HELLO_ARMOR.replace(b"\n\n", b"\nVersion: 1\nComment: a: b\n\n"),
            HELLO_ARMOR.replace(b"\n\n", b"\n  \n"),
            b"-----BEGIN PGP NONE-----\nno header\n" + HELLO_ARMOR,
            # Terraform 1.15.5 and OpenTofu 1.11.5 install a provider whose key has any of these defects.
            *(HELLO_ARMOR.replace(b"\n\n", f"\n{space}\n".encode()) for space in "\xa0\x85\u2003"),
            HELLO_ARMOR.replace(b"=R/WK", b"=R/WQ"),
            HELLO_ARMOR.replace(b"=R/WK", b"=R!WP"),
            HELLO_ARMOR.replace(b"aGVs", b"aG\rVs"),
            HELLO_ARMOR[: HELLO_ARMOR.index(b"-----END")],
        ],
    )
    def test_accepts_what_the_clients_accept(self, text: bytes) -> None:
        assert decode_armor(text).data == b"hello"

    @table(
        ("text", "reason"),
        [
            (b"", "no ASCII-armored block"),
            (b"garbage", "no ASCII-armored block"),
            (b"-----BEGIN PGP X-----\nVersion: 1", "no ASCII-armored block"),
            (HELLO_ARMOR.replace(b"\n\n", b"\n"), "no ASCII-armored block"),
            (HELLO_ARMOR.replace(b"\n\n", "\n\u200b\n".encode()), "no ASCII-armored block"),
            (HELLO_ARMOR.replace(b"\n\n", b"\n\x1c\n"), "no ASCII-armored block"),
            (HELLO_ARMOR.replace(b"aGVs", b"a!Vs"), "not valid base64"),
            (HELLO_ARMOR.replace(b"aGVs", b"  aGVs"), "not valid base64"),
            (HELLO_ARMOR.replace(b"aGVs", b"aGVs" * 25), "longer than 96"),
        ],
    )
    def test_invalid_armor_is_rejected(self, text: bytes, reason: str) -> None:
        with pytest.raises(ArmorError, match=reason):
            decode_armor(text)

    @table(
        "text",
        [
            HELLO_ARMOR,
            b"".join(b"    " + line + b" \t" + b"\n" for line in HELLO_ARMOR.splitlines()),
            HELLO_ARMOR.replace(b"=R/WK", b"=R/WQ"),
            HELLO_ARMOR[: HELLO_ARMOR.index(b"-----END")],
            HELLO_ARMOR[: HELLO_ARMOR.index(b"=R/WK")],
        ],
    )
    def test_lax_mode_accepts_indent_bad_checksum_and_missing_end(self, text: bytes) -> None:
        assert decode_armor(text, lax=True).data == b"hello"

    @table(
        ("text", "reason"),
        [
            (b"garbage", "no ASCII-armored block"),
            (HELLO_ARMOR.replace(b"aGVs", b"a!Vs"), "not valid base64"),
            (HELLO_ARMOR.replace(b"aGVs", b"aG Vs"), "not valid base64"),
            (HELLO_ARMOR.replace(b"aGVs", b"aGVs" * 25), "longer than 96"),
        ],
    )
    def test_lax_mode_rejects_invalid_armour(self, text: bytes, reason: str) -> None:
        with pytest.raises(ArmorError, match=reason):
            decode_armor(text, lax=True)

    def test_armor_kind_reads_only_begin_line(self) -> None:
        assert armor_kind(b"text\n-----BEGIN PGP SIGNATURE-----\n!") == "PGP SIGNATURE"
        assert armor_kind(b"no armour") == ""

    @given(st.binary(max_size=120))
    def test_round_trip(self, data: bytes) -> None:
        text = b"-----BEGIN PGP X-----\n\n" + base64.encodebytes(data) + b"-----END PGP X-----\n"
        assert decode_armor(text).data == data

    @given(st.binary(max_size=200))
    def test_text_without_armor_is_rejected(self, data: bytes) -> None:
        with pytest.raises(ArmorError):
            decode_armor(data.replace(b"-", b"+"))


class TestKeyBlocks:
    KEY = packet(6, b"\x04" + bytes(4) + b"\x01key")

    def test_secret_keys_are_detected(self) -> None:
        assert inspect_key_block(packet(5, b"\x04secret")).holds_secret_keys
        assert inspect_key_block(self.KEY + packet(7, b"\x04secret")).holds_secret_keys
        assert not inspect_key_block(self.KEY).holds_secret_keys

    @table("data", [b"", packet(13, b"a user ID without a key"), packet(14, b"\x04sub"), signature()])
    def test_packets_without_a_key_are_malformed(self, data: bytes) -> None:
        with pytest.raises(MalformedPacketError):
            inspect_key_block(data)

    @table("tag", [0, 8, 9, 11, 15, 16, 18, 19, 20, 22, 30, 39])
    def test_packet_opentofu_may_reject_is_malformed(self, tag: int) -> None:
        with pytest.raises(MalformedPacketError):
            inspect_key_block(self.KEY + packet(tag, b"abc"))

    @table("tag", [1, 3, 4, 10, 12, 21, 40, 60])
    def test_packet_both_clients_skip_is_ignored(self, tag: int) -> None:
        assert inspect_key_block(self.KEY + packet(tag, b"abc")) == inspect_key_block(self.KEY)

    def test_user_ids_attributes_and_subkeys_are_counted(self) -> None:
        block = inspect_key_block(
            self.KEY + packet(13, b"one") + packet(13, b"two") + packet(17, b"picture") + packet(14, b"\x04sub")
        )
        primary = next(shape for fingerprint, shape in block.keys.items() if shape.primary == fingerprint)
        assert (primary.user_ids, primary.user_attributes) == (2, 1)
        assert len(list(block.iter_subkeys(primary.primary))) == 1

    def test_v6_keys_are_omitted(self) -> None:
        assert inspect_key_block(packet(6, b"\x06key") + packet(14, b"\x06sub")).keys == {}
