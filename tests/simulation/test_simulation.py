"""A few fixed seeds. `make simulate` runs many new ones."""

import pytest
from servers.terraform import require_terraform

from simulation.runner import run_seed, shrink
from simulation.steps import plan

MODEL_SEEDS = (3, 49)
REAL_CLIENT_SEEDS = (5, 18)


@pytest.mark.parametrize("seed", MODEL_SEEDS)
def test_promises_hold(seed: int) -> None:
    outcome = run_seed(seed, uses_real_client=False)
    assert not outcome.is_unexpected, shrink(outcome).describe_failure()
    assert outcome.pull_requests


@pytest.mark.integration
@pytest.mark.parametrize("seed", REAL_CLIENT_SEEDS)
def test_model_agrees_with_the_real_client(seed: int) -> None:
    require_terraform(plan(seed)[0].client)
    outcome = run_seed(seed, uses_real_client=True)
    assert not outcome.is_unexpected, shrink(outcome).describe_failure()
    assert outcome.pull_requests
