"""Combining results from many repositories into one run."""

from datetime import date
from pathlib import Path

import pytest
from builders.organisations import passing_review
from builders.reading import parse
from builders.reviews import HEADER, entry_text

from lockwarden.core.extras.organisation import run
from lockwarden.core.extras.organisation.committed_lock_files import (
    CommittedFile,
    CommittedState,
    format_repository_label,
)
from lockwarden.core.extras.organisation.repositories import RepositoryRef
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.values.hashes import Hash
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile

TODAY = date(2026, 6, 1)
ONE, TWO, THREE = (Hash(f"zh:{digit * 64}") for digit in "123")


def make_state(name: str, files: dict[str, str], *, revision: str = "") -> CommittedState:
    ref = RepositoryRef(name=name, raw_path=name, directory=Path("/clones") / name, revision=revision)
    committed = []
    for path, text in files.items():
        label = f"{format_repository_label(ref)}:{path}"
        loaded = LoadedLockFile(path=label, lock_file=parse((HEADER + text).encode(), path=label), problems=())
        committed.append(CommittedFile(path=path, loaded=loaded))
    return CommittedState(ref=ref, commit="c" * 40, files=tuple(committed))


def test_colliding_labels_are_disambiguated() -> None:
    states = run.prepare_states(
        [
            make_state("a", {"x:y": entry_text(ONE), "z": entry_text(ONE)}, revision="main"),
            make_state("a@main", {"x:y": entry_text(TWO)}),
            make_state("a@main:x", {"y": entry_text(THREE)}),
        ],
        today=TODAY,
        seen=None,
    )
    audited = run.list_loaded_files(states)
    names = [loaded.path for loaded in audited]
    assert names == ["a@main:x:y", "a@main:z", "a@main:x:y (2)", "a@main:x:y (3)"]
    assert [loaded.lock_file.path for loaded in audited if loaded.lock_file is not None] == names
    results = RunResult(sources=(), files=tuple(FileResult(path=name, review=passing_review()) for name in names))
    result = run.assemble_result(states, results, policy_files=(), standards_at="HEAD")
    assert [repository.label for repository in result.repositories] == ["a@main", "a@main (2)", "a@main:x"]
    assert [[file.result.path for file in repository.files] for repository in result.repositories] == [
        ["a@main:x:y", "a@main:z"],
        ["a@main:x:y (2)"],
        ["a@main:x:y (3)"],
    ]


def test_hash_limit_skips_only_oversized_repository(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(run, "MAX_HASHES", 2)
    states = [
        make_state("one", {"x": entry_text(ONE)}),
        make_state("large", {"x": entry_text(TWO, THREE)}),
        make_state("same", {"x": entry_text(ONE)}),
        make_state("two", {"x": entry_text(TWO)}),
    ]
    dropped: list[str] = []
    limited = tuple(run.apply_hash_limit(states, lambda committed_state: dropped.append(committed_state.ref.name)))
    assert dropped == ["large"]
    assert [
        (
            committed_state.ref.name,
            len(committed_state.files),
            [str(problem.code) for problem in committed_state.problems],
        )
        for committed_state in limited
    ] == [
        ("one", 1, []),
        ("large", 0, ["repository-too-large"]),
        ("same", 1, []),
        ("two", 1, []),
    ]


def test_context_includes_versions_from_other_repositories() -> None:
    old, new = (entry_text(hash_, version=version) for hash_, version in ((ONE, "1.0.0"), (TWO, "2.0.0")))
    states = run.prepare_states([make_state("a", {"x": old}), make_state("b", {"x": new})], today=TODAY, seen=None)
    for file in run.list_loaded_files(states):
        assert file.context.today == TODAY
        (variants,) = file.context.in_run.values()
        assert {str(variant.version) for variant in variants} == {"1.0.0", "2.0.0"}
