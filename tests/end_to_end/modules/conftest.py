import pytest
from end_to_end.support.modules.module_checks import Repository
from end_to_end.support.modules.module_team import ModuleTeam


@pytest.fixture
def module_team(tmp_path, https_server, lockwarden):
    return ModuleTeam(tmp_path / "repository", https_server, lockwarden, Repository(tmp_path / "vpc.git"))
