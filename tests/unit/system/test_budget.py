"""Resource budgets per release and per audit."""

import asyncio

import pytest

from lockwarden.core.system.budget import AuditLimits, Budget, TotalUsage, get_current_budget, start_budget
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.hashes import Hash


def test_document_bytes_accumulate() -> None:
    budget = Budget(AuditLimits(document_bytes=10))
    budget.charge_document(6, stage=Stage.VERSIONS)
    budget.charge_document(4, stage=Stage.METADATA)
    with pytest.raises(NoAnswerError, match="10 bytes") as caught:
        budget.charge_document(1, stage=Stage.SUMS)
    assert (caught.value.code, caught.value.stage) == ("documents-too-large", Stage.SUMS)


def hashes(first: int, count: int) -> list[Hash]:
    return [Hash(f"zh:{number:064x}") for number in range(first, first + count)]


def overcharge(budget: Budget, extra: list[Hash]) -> str:
    with pytest.raises(NoAnswerError) as caught:
        budget.charge_hashes(extra, stage=Stage.METADATA)
    assert (caught.value.code, caught.value.stage) == ("too-many-hashes", Stage.METADATA)
    return caught.value.message


def test_distinct_hash_limit_ignores_rejected_document() -> None:
    budget = Budget(AuditLimits(hashes=10))
    budget.charge_hashes(hashes(0, 6), stage=Stage.SUMS)
    budget.charge_hashes(hashes(0, 6), stage=Stage.SUMS)
    assert "10 distinct hashes" in overcharge(budget, hashes(5, 6))
    budget.charge_hashes(hashes(6, 4), stage=Stage.ARCHIVES)


def test_repeated_hashes_count_toward_occurrence_limit() -> None:
    budget = Budget(AuditLimits(hash_occurrences=10))
    for _ in range(2):
        budget.charge_hashes(hashes(0, 5), stage=Stage.SUMS)
    assert "10 hash entries" in overcharge(budget, hashes(0, 1))


def test_total_hash_limit_spans_releases() -> None:
    limits, total = AuditLimits(total_hashes=10), TotalUsage()
    Budget(limits, total).charge_hashes(hashes(0, 6), stage=Stage.SUMS)
    second = Budget(limits, total)
    assert "10 hashes per audit" in overcharge(second, hashes(0, 5))
    second.charge_hashes(hashes(0, 4), stage=Stage.SUMS)


def test_gpg_time_accumulates() -> None:
    budget = Budget(AuditLimits(gpg_seconds=10.0))
    budget.charge_gpg(4.0)
    assert budget.gpg_seconds_left == 6.0
    budget.charge_gpg(7.0)
    assert budget.gpg_seconds_left < 0
    error = budget.build_gpg_timeout_error()
    assert (error.code, error.stage) == ("gpg-time-spent", Stage.SIGNATURE)
    assert "10 seconds" in error.message


def test_budget_is_scoped_to_task_and_children() -> None:
    async def use(first: int) -> None:
        get_current_budget().charge_hashes(hashes(first, 5), stage=Stage.SUMS)

    async def release(count: int) -> None:
        start_budget(AuditLimits(hashes=10))
        async with asyncio.TaskGroup() as group:
            for number in range(count):
                group.create_task(use(5 * number))

    async def audit() -> None:
        await asyncio.gather(release(2), release(2))
        with pytest.raises(ExceptionGroup) as caught:
            await asyncio.create_task(release(3))
        assert caught.value.subgroup(NoAnswerError) is not None
        get_current_budget().charge_hashes(hashes(0, 11), stage=Stage.SUMS)

    asyncio.run(audit())
