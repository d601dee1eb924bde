"""Rendering of hash and provider details."""

from datetime import UTC, datetime

import pytest
from builders.reading import parse
from fakes.lock_files import EDGE, HEADER, PLANTED, block, every_verdict
from fakes.oci_mirrors import CREDENTIALS, OCI, WIDGET, chain, oci_mirror, through_oci
from fakes.releases import DIRECT, MIRROR, absent, audit, key, mirror, origin, release, silent
from fakes.sessions import SETTINGS, audited, require_review, unaudited_session
from msgspec.structs import replace
from textual.content import Content

from lockwarden.core.authentication.evidence.observations import ReportedByTrustedMirror, SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.authentication.keys.signing_keys import KeyState, SignatureState
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.tui.render import styles
from lockwarden.tui.render.prose import render_field, wrap_hanging
from lockwarden.tui.render.reasons import FileNote, render_main_reason, render_source_results
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.review.detail_render import render_hash_detail, render_provider_detail
from lockwarden.tui.state.progress import ProviderProgress

WORLD = every_verdict()
WAITING = ProviderProgress()
WARNING = Diagnostic(severity=Severity.WARNING, summary="odd", message="something is odd", line=3, hint="look at it")

BROKEN = Problem(code=ProblemCode.SIGNATURE_BAD, severity=Severity.ERROR, message="it is broken", source=DIRECT.id)


def reviewed(provider_audit: Audit) -> ProviderReview:
    """Review a provider whose only locked hash is that of its manifest."""
    sample = release(str(provider_audit.address), str(provider_audit.version))
    text = (HEADER + block(str(sample.address), str(sample.version), [sample.manifest])).encode()
    entry = parse(text, path="x").providers[0]
    return review_provider(entry, provider_audit, settings=SETTINGS, platforms=frozenset())


def row(provider: ProviderReview, text: str) -> HashRow:
    return next(hash_row for hash_row in provider.rows if hash_row.hash.text == text)


def edge() -> ProviderReview:
    return require_review(audited()).get_provider(EDGE.address)


@pytest.mark.parametrize("width", [16, 40, 200, 24, 60, 80, 120])
def test_lines_fit_width(width: int) -> None:
    for provider in require_review(audited()).providers:
        contents: list[Content] = [render_provider_detail(provider, WAITING, (FileNote.from_problem(WARNING),), width)]
        for hash_row in provider.rows:
            contents += [
                *render_main_reason(provider, hash_row, width),
                render_hash_detail(provider, hash_row, Decision.KEEP, width),
            ]
        for content in contents:
            assert max(line.cell_length for line in content.split("\n")) <= width


def test_signer_of_an_unchecked_hash_is_unknown() -> None:
    texts = []
    for result in (silent(DIRECT, "reset"), origin(EDGE)):
        provider = reviewed(audit(EDGE, result))
        texts.append(render_hash_detail(provider, provider.rows[0], Decision.UNDECIDED, 100).plain)
    assert "signed by           unknown\nlisted by registry  unknown" in texts[0]
    assert "no accepted signature" not in texts[0]
    assert "unknown" not in texts[1]


@pytest.mark.parametrize("width", [16, 40, 200])
def test_wrapping_preserves_words_with_hanging_indent(width: int) -> None:
    text = "a sentence with one_word_that_is_much_longer_than_the_narrowest_line in it"
    lines = list(wrap_hanging(Content("* "), render_plain(text), width))

    assert "".join("".join(line.plain[2:] for line in lines).split()) == "".join(text.split())
    assert lines[0].plain.startswith("* ")
    assert all(line.plain.startswith("  ") for line in lines[1:])


def test_field_value_moves_below_label_when_narrow() -> None:
    assert [line.plain for line in render_field("size", "12", 60)] == [f"{'size':<20}12"]
    assert [line.plain for line in render_field("size", "12", 30)] == ["size", "  12"]


def test_hash_detail_shows_all_evidence_in_full() -> None:
    provider = edge()
    text = render_hash_detail(provider, row(provider, EDGE.zh("linux_amd64").text), Decision.KEEP, 200).plain

    for part in (
        EDGE.zh("linux_amd64").text,
        EDGE.h1("linux_amd64").text,
        EDGE.sums.sha256,
        EDGE.sums.url,
        "6A1B 5E0C 9D27 F384 AA10 B7C3 FCAC 6356 9E8F 3F24",
        "SHA256SUMS line 1 terraform-provider-edge_2.0.0_linux_amd64.zip",
        "2026-03-14 09:30 UTC",
        "Example Releases <releases@example.test>",
        "31.2 MB (31,204,118 bytes)",
        "https://mirror.example.test/providers/",
        "Evidence for this hash (3 of 3): computed locally",
        "ed25519",
        ">= 1.8.0, < 3.0.0",
    ):
        assert part in text


def test_pending_hash_shows_waiting() -> None:
    provider = require_review(unaudited_session()).get_provider(EDGE.address)
    text = render_hash_detail(provider, provider.rows[0], Decision.UNDECIDED, 100).plain

    assert "… waiting" in text
    assert "not known yet" in text
    assert (
        "asking direct" in render_provider_detail(provider, replace(WAITING, activity="asking direct"), (), 100).plain
    )


def test_rejected_evidence_shows_the_reason() -> None:
    result = origin(EDGE)
    hash_, signed = result.observations[0]
    assert isinstance(signed, SignedBy)
    subkey = "B" * 40
    refused = replace(signed, signing_fingerprint=subkey, signed_at=None, refused="the settings refuse it")
    trusted = ReportedByTrustedMirror(source=MIRROR.id, document=EDGE.sums)
    provider = reviewed(audit(EDGE, replace(result, observations=((hash_, refused), (hash_, trusted)))))
    text = render_hash_detail(provider, row(provider, hash_.text), Decision.UNDECIDED, 200).plain

    assert "rejected because    the settings refuse it" in text
    assert "signing subkey      BBBB BBBB" in text
    assert "signed on           not specified" in text
    assert "reported by trusted mirror" in text


def test_claim_without_line_number_names_document() -> None:
    provider = reviewed(audit(EDGE, mirror(EDGE, "darwin_arm64")))
    text = render_hash_detail(provider, row(provider, EDGE.zh("darwin_arm64").text), Decision.UNDECIDED, 200).plain

    assert "file                2.0.0.json\n" in text
    assert "listed by mirror" in text


def test_key_details_show_state_signatures_and_subkeys() -> None:
    old = replace(
        key("A" * 40, "Old <old@example.test>"), state=KeyState.EXPIRED, expires=None, signing_subkeys=("C" * 40,)
    )
    nameless = replace(key("D" * 40), user_ids=(), created=None, expires=datetime(2020, 1, 1, tzinfo=UTC))
    provider = reviewed(audit(EDGE, replace(origin(EDGE), keys=(EDGE.key, old, nameless))))
    text = render_provider_detail(provider, WAITING, (), 200).plain

    assert "valid key, SHA256SUMS: good" in text
    assert "expired key, listed by the registry, but did not sign this release" in text
    assert "signing subkey      CCCC CCCC" in text
    assert "expires             never" in text
    assert "claimed user ID     none" in text
    assert "created             not specified" in text


def test_idn_host_shows_unicode_and_punycode() -> None:
    sample = release("bücher.example/acme/edge", "1.0.0")
    provider = reviewed(audit(sample, origin(sample)))

    text = render_provider_detail(provider, WAITING, (), 200).plain

    assert "bücher.example" in text
    assert "xn--bcher-kva.example" in text


def test_shows_problems_hints_and_file_notes() -> None:
    problem = Problem(
        code=ProblemCode.REGISTRY_WARNING,
        severity=Severity.WARNING,
        message="the list is odd",
        hint="tell the registry",
    )
    note = replace(WARNING, severity=Severity.NOTE, message="a note")
    provider = reviewed(audit(EDGE, replace(origin(EDGE), problems=(problem, replace(problem, hint="")))))
    text = render_provider_detail(
        provider, WAITING, (FileNote.from_problem(WARNING), FileNote.from_problem(note)), 200
    ).plain

    assert "▲ the list is odd\n  tell the registry" in text
    assert "▲ line 3: something is odd" in text
    assert "· line 3: a note" in text
    assert (
        "About the lock file" in render_provider_detail(provider, WAITING, (FileNote.from_problem(WARNING),), 200).plain
    )


@pytest.mark.parametrize(
    ("result", "glyph", "expected"),
    [
        (origin(EDGE), "✓", ""),
        (absent(MIRROR), styles.DASH, "not found"),
        (silent(MIRROR, "reset"), "?", "unavailable"),
        (SourceResult(source=DIRECT, outcome=Outcome.NOT_ASKED), "?", "not queried"),
        (
            replace(
                origin(EDGE),
                problems=(
                    Problem(code=ProblemCode.SIGNATURE_BAD, severity=Severity.ERROR, message="", source="direct"),
                ),
            ),
            "✗",
            "bad signature",
        ),
    ],
)
def test_source_result_glyph_and_label(result: SourceResult, glyph: str, expected: str) -> None:
    indicator, label = styles.describe_source_result(reviewed(audit(EDGE, result)), result)

    assert (indicator.glyph, label) == (glyph, expected)


def test_oci_digest_chain_is_shown_for_zh_and_h1() -> None:
    provider = reviewed(through_oci().audits[0])
    digest_chain = chain(WIDGET, "linux_amd64")
    steps = (
        f"{digest_chain.repository}:1.4.0",
        digest_chain.index_digest,
        digest_chain.manifest_digest,
        digest_chain.layer_digests[0],
        CREDENTIALS,
    )
    for hash_ in (WIDGET.zh("linux_amd64"), WIDGET.h1("linux_amd64")):
        detail = render_hash_detail(provider, row(provider, hash_.text), Decision.UNDECIDED, 200).plain
        assert "Tag and digests from OCI mirror" in detail
        for step in steps:
            assert step in detail
        assert chain(WIDGET, "darwin_arm64").manifest_digest not in detail


def test_provider_details_show_an_incomplete_digest_chain() -> None:
    digest_chain = replace(chain(WIDGET, "linux_amd64"), platform=None, manifest_digest="", layer_digests=())
    failed = replace(silent(OCI, "is no provider"), chains=(digest_chain,))
    text = render_provider_detail(reviewed(audit(WIDGET, failed)), WAITING, (), 200).plain
    assert digest_chain.index_digest in text
    assert "resolves to" in text
    detail = render_provider_detail(
        reviewed(audit(WIDGET, oci_mirror(WIDGET, listed=["darwin_arm64"]))), WAITING, (), 200
    )
    assert chain(WIDGET, "darwin_arm64").layer_digests[0] in detail.plain


def test_bad_signature_state_is_shown() -> None:
    result = origin(EDGE)
    signature = result.signatures[0]
    bad = replace(signature, judgements=(replace(signature.judgements[0], state=SignatureState.BAD),))
    provider = reviewed(audit(EDGE, replace(result, signatures=(bad,))))

    assert "SHA256SUMS: bad signature" in render_provider_detail(provider, WAITING, (), 200).plain
    assert Platform("linux", "amd64") in {facts.platform for facts in edge().audit.source_answers[0].packages}  # type: ignore[union-attr]


@pytest.mark.parametrize("detail", [f"{MIRROR.id} does not have the provider", "HTTP 404"])
def test_source_result_names_the_host_once(detail: str) -> None:
    provider = reviewed(audit(EDGE, replace(absent(MIRROR), detail=detail)))
    (line,) = render_source_results(provider, 200)
    assert detail in line.plain
    assert line.plain.count(MIRROR.id) == 1


def test_main_reason_takes_at_most_two_lines() -> None:
    provider = edge()
    first, second = render_main_reason(provider, row(provider, PLANTED.text), 40)

    assert first.plain.startswith("✗ ")
    assert second.plain.endswith("…")
