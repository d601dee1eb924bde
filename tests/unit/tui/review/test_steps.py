"""A step names only keys that work on the current screen."""

from contextvars import copy_context

import pytest
from fakes.lock_files import MADE_UP, PLANTED
from fakes.mirrored_roots import beside_origin, serve
from fakes.releases import MIRROR, audit, origin
from fakes.repositories import AMD, ARM, OLD, ROTATED, WIDGET, Root, audit_roots, build_view, entry, pin
from msgspec.structs import replace

from lockwarden.core.review.model.decisions import HashKey
from lockwarden.core.values import Action, Hint, Platform, ProblemCode
from lockwarden.core.values.remedies import LockVersion
from lockwarden.tui.input.keymap import validate_keymap
from lockwarden.tui.mirrors.subject import find_concern_subject
from lockwarden.tui.render.explanation import Refusal, Situation
from lockwarden.tui.render.hint_templates import TEMPLATES
from lockwarden.tui.render.hints import list_keys, render_hint_text, set_hint_keymap, use_keys_of
from lockwarden.tui.review.steps import choose_steps
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.review_state import Pane, ReviewState, Tab


def choose_first(root: Root, **situation):
    view = build_view(audit_roots({"a": root}))
    return choose_steps(view, Situation(**situation))[view.concerns[0]]


@pytest.mark.parametrize("hash_", [PLANTED, MADE_UP])
def test_fix_is_offered_only_if_it_will_work(hash_):
    root = Root(entry(WIDGET, hash_))
    assert choose_first(root, can_fix=True).keys[0] == "fix"
    assert choose_first(root).keys[0] == "decide"
    assert choose_first(root, can_fix=True, explain_key=lambda _: "disabled").keys == ()


@pytest.mark.parametrize(("can_fix", "removal"), [(True, "fix"), (False, "decide")])
def test_h1_without_a_package_may_be_an_own_build(can_fix, removal):
    root = Root(entry(WIDGET, MADE_UP), before=entry(WIDGET))
    assert choose_first(root, can_fix=can_fix).keys == (removal, "approve package")


def test_hash_that_the_publisher_has_disowned_is_only_removed():
    view = build_view(audit_roots({"a": Root(entry(WIDGET, PLANTED, MADE_UP), before=entry(WIDGET))}))
    steps = choose_steps(view, Situation(can_fix=True))
    assert {concern.hashes: step.keys for concern, step in steps.items() if concern.hashes} == {
        frozenset({PLANTED}): ("fix",),
        frozenset({MADE_UP}): ("fix", "approve package"),
    }


def test_zh_without_a_package_is_only_removed():
    """The policy rejects the signed checksums, so they do not disown the hash."""
    view = build_view(audit_roots({"a": Root(entry(ROTATED, PLANTED), policy=pin(OLD.key.fingerprint))}))
    steps = choose_steps(view, Situation())
    assert [step.keys for concern, step in steps.items() if concern.hashes == {PLANTED}] == [("decide",)]


def test_no_comparison_is_offered_if_a_mirror_lacks_the_h1_too():
    root = Root(entry(WIDGET, MADE_UP), before=entry(WIDGET))
    view = build_view(audit_roots({"a": root}, (beside_origin(WIDGET, serve(WIDGET)),)))
    assert choose_steps(view, Situation(can_fix=True))[view.concerns[0]].keys == ("fix",)


def test_diff_tab_leaves_the_room_to_the_bad_hash():
    files = audit_roots({"a": Root(entry(WIDGET, MADE_UP), before=entry(WIDGET))})
    view = build_view(files, ReviewState(tab=Tab.DIFF))
    assert choose_steps(view, Situation(can_fix=True))[view.concerns[0]].keys == ("fix",)


def test_h1_of_a_failed_download_is_not_taken_for_an_own_build():
    """Such a hash is unchecked, also under a key that is not pinned."""
    root = Root(entry(ROTATED), policy=pin(OLD.key.fingerprint))
    view = build_view(audit_roots({"a": root}, (audit(ROTATED, origin(ROTATED, failed=[AMD])),)))
    steps = choose_steps(view, Situation())
    assert {"decide", "approve package"}.isdisjoint(key for step in steps.values() for key in step.keys)


def test_removal_is_still_offered_if_no_mirror_can_be_compared():
    root = Root(entry(WIDGET, MADE_UP), before=entry(WIDGET))
    disabled = {"approve package": "offline"}
    assert choose_first(root, can_fix=True, explain_key=lambda key: disabled.get(key, "")).keys == ("fix",)


def test_refusal_keeps_the_version_that_it_suggests():
    remedy = LockVersion(OLD.address, OLD.version)
    assert choose_first(Root(entry(WIDGET, PLANTED)), refusal=Refusal("no", remedy.offer())).version == remedy


def test_pin_is_not_offered_while_another_key_is_selected():
    root = Root(entry(ROTATED), policy=pin(OLD.key.fingerprint))
    assert choose_first(root).pin.fingerprint == ROTATED.key.fingerprint
    assert choose_first(root, key_at_cursor=ROTATED.key.fingerprint).keys == ("pin",)
    assert "pin" not in choose_first(root, key_at_cursor=OLD.key.fingerprint).keys


def test_hash_at_the_cursor_has_the_first_claim_on_a_key():
    view = build_view(audit_roots({"a": Root(entry(WIDGET, PLANTED, MADE_UP))}))
    for hash_ in (PLANTED, MADE_UP):
        state = replace(view.state, pane=Pane.DETAIL, hash=HashKey.from_hash(WIDGET.address, hash_), touched=True)
        first, _ = choose_steps(build_view(view.files, state), Situation())
        assert first.hashes == {hash_}


def test_adding_by_hand_is_not_offered_against_an_objection():
    root = Root(entry(WIDGET, h1=[AMD]), before=entry(WIDGET))
    assert choose_first(root, refusal=Refusal("no automatic fix")).keys == ("accept",)
    assert choose_first(root, refusal=Refusal("republished", "ask the publisher")).keys == ()


def test_template_names_at_most_one_key():
    for template in TEMPLATES.values():
        assert len(list_keys(template)) == template.count("press ⟨") == template.count("⟩ to ") <= 1, template


def test_hint_names_a_key_only_on_a_screen_that_has_it():
    screen, hint = FileDiffScreen((), title=""), Hint("text", Action.ADD_ORIGIN)
    with use_keys_of(screen):
        assert "press" not in render_hint_text(hint)
        screen.offer_key("with origin", print)
        assert "press O " in render_hint_text(hint)


def test_offered_key_does_not_replace_the_confirmation():
    screen, context = FileDiffScreen((), title=""), copy_context()
    context.run(set_hint_keymap, {"review.trust": "y"})
    context.run(screen.offer_key, "pin", print)
    assert not screen.has_key("pin")


def test_stored_keymap_keeps_the_keys_of_the_remedies():
    stored = {"review.browse": "t", "review.edit": "C"}
    assert validate_keymap(stored) == stored | {"review.trust": "f2", "review.approve_package": "f3"}


@pytest.mark.parametrize("is_enabled", [False, True])
def test_mirror_package_that_init_would_refuse_names_the_key_that_compares_it(is_enabled):
    served = serve(WIDGET, rebuilt=[AMD])
    audits = (beside_origin(WIDGET, served),)
    view = build_view(audit_roots({"a": Root(entry(WIDGET))}, audits))
    (concern,) = (concern for concern in view.concerns if concern.code is ProblemCode.INSTALL_FAILS)
    step = choose_steps(view, Situation(explain_key=lambda _: "" if is_enabled else "disabled"))[concern]
    assert step.keys == (("approve package",) if is_enabled else ())
    assert "administrator" in step.text


def test_mismatch_on_an_unused_platform_is_about_that_package():
    result = audit(WIDGET, origin(WIDGET, downloaded=[AMD]), serve(WIDGET, rebuilt=[ARM]))
    view = build_view(audit_roots({"a": Root(entry(WIDGET, h1=[AMD]))}, (result,)))
    (concern,) = view.concerns
    concern = replace(concern, is_unused_mismatch=True, subject=MIRROR.id, hint="ask the administrator")
    problems = tuple(replace(problem, unused_platforms=(Platform.parse(ARM),)) for problem in view.provider.problems)
    subject = find_concern_subject(concern, replace(view.provider, problems=problems))
    assert subject.platforms == {Platform.parse(ARM)}
