"""Describe a deleted lock file, and an edit to the policy, the approvals or the module lock."""

from collections.abc import Collection, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.concerns import Attention, Concern, convert_problem
from lockwarden.core.reports.model.problems import ProblemKey
from lockwarden.core.trust.policy.model import DenyRule, TrustedKey
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.changes.edited_files import EditedFile, FileKind

_KEY_ID_DIGITS: Final = 16
_MAX_NAMES: Final = 3
_CODES: Final = {
    FileKind.POLICY: ProblemCode.POLICY_PROPOSED,
    FileKind.APPROVALS: ProblemCode.APPROVALS_PROPOSED,
    FileKind.MODULE_LOCK: ProblemCode.MODULE_LOCK_UNCHECKED,
    FileKind.LOCK_FILE: ProblemCode.LOCK_FILE_GONE,
}
_NOUNS: Final = {
    FileKind.POLICY: "the policy",
    FileKind.APPROVALS: "the approvals file",
    FileKind.MODULE_LOCK: "the module lock",
    FileKind.LOCK_FILE: "the lock file",
}


def describe_edit(edit: EditedFile, *, has_base: bool, own_pins: Collection[str]) -> Concern:
    """`own_pins` are the fingerprints that the user has pinned in this session."""
    verb, participle = "edits", "edited"
    if edit.before is None:
        verb, participle = "adds", "added"
    elif edit.after is None:
        verb, participle = "deletes", "deleted"
    phrase = f"{edit.kind} {participle}"
    sentence = f"this change {verb} {_NOUNS[edit.kind]}"
    attention, hint, details = Attention.PASSED, "", None

    pins = edit.new_pins
    phrases, clauses = [], []
    if edit.new_bans:
        bans = list(dict.fromkeys(map(_describe_ban, edit.new_bans)))
        phrases.append(f"denies {summarize_names(bans, 1)}")
        clauses.append(f"denies {summarize_names(bans, _MAX_NAMES)}")
    if pins:
        phrases.append(f"pins key {summarize_names(dict.fromkeys(map(_get_key_id, pins)), 1)}")
        clauses.append(f"pins {summarize_names(map(_describe_pin, pins), _MAX_NAMES)}")
    if edit.new_mirrors:
        names = [mirror.removeprefix("https://").rstrip("/") for mirror in edit.new_mirrors]
        phrases.append(f"adds {summarize_names(names, 1)}")
        clauses.append(f"adds {summarize_names(names, _MAX_NAMES)} to the sources")
    if phrases:
        phrase, sentence, details = ", ".join(phrases), f"this change {', and '.join(clauses)}", edit.path
    # A pin makes a new signer pass. If it came with the change, the reviewer has not confirmed it yet.
    if any(pin.fingerprint not in own_pins for pin in pins):
        attention, hint = Attention.WARNING, "confirm the fingerprint with the publisher"

    consequence = ""
    if has_base and edit.kind is not FileKind.LOCK_FILE:
        consequence = "it applies once merged"
    code = _CODES[edit.kind]
    return Concern(
        attention=attention,
        code=code,
        keys=frozenset({ProblemKey(code=code, severity=Severity.NOTE, details=(participle, details))}),
        phrase=phrase,
        sentence=sentence,
        consequence=consequence,
        hint=hint,
    )


def report_staged_copy(copy: EditedFile) -> Problem:
    return Problem(
        code=ProblemCode.STAGED_COPY_DIFFERS,
        severity=Severity.WARNING,
        message="Git's index has another version of this file, and `git commit` would commit that one",
        hint=f"run `git add {quote_word(copy.path)}`",
    )


def report_unstaged_files(paths: Sequence[str]) -> Problem:
    return Problem(
        code=ProblemCode.STAGED_COPY_DIFFERS,
        severity=Severity.WARNING,
        message="only a part of this root's change is staged, so `git commit` would not commit what is shown here",
        hint=f"run `git add {' '.join(map(quote_word, paths))}`",
    )


def describe_rule_problem(problem: Problem) -> Concern:
    concern = convert_problem(problem)
    if problem.code is ProblemCode.POLICY_WEAKENED:
        return concern
    if problem.code is ProblemCode.APPROVAL_ADDED:
        return replace(concern, phrase="adds an approval")
    return replace(concern, phrase=problem.message)


def _get_key_id(pin: TrustedKey) -> str:
    return pin.fingerprint[-_KEY_ID_DIGITS:]


def _describe_ban(ban: DenyRule) -> str:
    if ban.signing_key:
        return f"key {ban.signing_key[-_KEY_ID_DIGITS:]}"
    # A pattern without a host appears once for each default registry.
    names = dict.fromkeys("/".join(str(pattern).split("/")[-2:]) for pattern in ban.providers)
    providers = summarize_names(names, 1) or "providers"
    if ban.versions is None:
        return providers
    return f"{providers} {ban.versions}"


def _describe_pin(pin: TrustedKey) -> str:
    return f"key {pin.fingerprint} for {summarize_names(pin.providers, _MAX_NAMES)}"
