"""The steps of `why`: find the lock files that have a hash, check its release there, and trace the hash."""

import os
from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.settings.module_plan import LockCheck
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.advice.hash_commits import LockedHash, find_adding_commits
from lockwarden.core.reports.model.provenance import Answer, collect_answers
from lockwarden.core.reports.model.result import RunResult, SkippedPaths
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hash_queries import HashQuery
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, load_search_entry, search_lock_files
from lockwarden.core.workspace.git.paths import find_git_root


class Holder(NamedTuple):
    path: str
    entry: LockedProvider


class HashSearch(Struct, frozen=True, kw_only=True):
    matches: Mapping[Hash, Sequence[Holder]]
    unreadable: tuple[LoadedLockFile, ...]
    skipped: tuple[SkippedPaths, ...]


def choose_search_paths(paths: tuple[str, ...]) -> tuple[str, ...]:
    """By default, search the whole repository. Raises InputError for a path that does not exist."""
    if missing := [path for path in paths if not os.path.lexists(path)]:
        raise InputError(f"{missing[0]} does not exist", hint="pass the hash first, and then lock files or directories")
    if paths:
        return paths
    top = find_git_root(Path.cwd() / "any")
    return ("." if top is None else os.path.relpath(top),)


def search_hash(query: HashQuery, paths: tuple[str, ...], finder: ContextFinder) -> HashSearch:
    """Read the lock files below `paths`. Blocks, and uses no network."""
    found = search_lock_files(paths, finder, None, recursive=True)
    holders: defaultdict[Hash, list[Holder]] = defaultdict(list)
    unreadable = []
    for item in found.present:
        file = load_search_entry(item, finder.second_reader, client=finder.client)
        if file.lock_file is not None:
            for entry in file.lock_file.entries:
                for hash_ in entry.hash_set:
                    holders[hash_].append(Holder(file.path, entry))
        elif isinstance(item, str) or item.path not in paths:  # Otherwise the directory just has no lock file.
            unreadable.append(file)
    matches = {hash_: holders[hash_] for hash_ in query.select(holders)}
    return HashSearch(matches=matches, unreadable=tuple(unreadable), skipped=found.skipped)


def limit_to_hash(options: AuditOptions, hash_: Hash) -> AuditOptions:
    """Return the options of a check that leaves out the other providers and the module lock."""
    return replace(options, only_hash=hash_).with_lock_check(LockCheck.OFF)


def find_answers(result: RunResult, hash_: Hash, finder: ContextFinder) -> list[Answer]:
    """Blocks."""
    wanted = [
        LockedHash(review.lock_file.path, provider.address, hash_)
        for review in result.reviews
        for provider in review.providers
    ]
    commits = {(item.path, item.address): commit for item, commit in find_adding_commits(wanted, finder).items()}
    return collect_answers(result.reviews, hash_, commits)
