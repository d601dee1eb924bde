"""The TUI's texts state the finding first, and claim no more than was checked."""

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, Project, drop_zh
from end_to_end.support.tui.hint_following import open_repository
from fakes.driver import Driver

from lockwarden.demo.world import Response
from lockwarden.tui.render.reasons import describe_unsigned_package


def test_only_the_rebuilt_package_is_called_unsigned(project: Project) -> None:
    repository = open_repository(project, "old", mirrored=["linux replaced"])
    rebuilt = project.releases["linux replaced"].packages[LINUX]
    repository.lock("network", "old", PLANTED_H1)

    view = repository.audit(source=("direct", MIRROR_URL))
    unsigned = {row.hash.text for row in view.provider.rows if describe_unsigned_package(view.provider, row)}
    assert unsigned == {rebuilt.h1, rebuilt.zh}
    assert "mirror.example.test's package differs" in [concern.phrase for concern in view.concerns]


def test_release_from_a_mirror_does_not_read_as_unsigned(project: Project) -> None:
    repository = open_repository(project, "old", "new", mirrored=["old", "new"])
    repository.lock("network", "new")

    async def scenario(d: Driver) -> None:
        assert "signature not checked" in d.prose, d.text
        assert "no verified signature" not in d.prose

    repository.open(scenario, source=(MIRROR_URL,), size=(100, 40))


def test_untested_platform_says_that_it_has_no_hash(project: Project) -> None:
    repository = open_repository(project, "old")
    project.write({f"{root}/{LOCK_FILE}": drop_zh(project.render("old")) for root in ("network", "billing")})
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("4")
        assert f"No hash is locked for {WINDOWS}." in d.detail, d.text

    repository.open(scenario)


@pytest.mark.parametrize(("status", "lacks_service"), [(404, True), (418, False)])
def test_blocked_registry_is_told_from_another_error(project: Project, status: int, lacks_service: bool) -> None:
    site = {"/.well-known/terraform.json": Response(status=status, body=b"")}
    repository = open_repository(project, "old", sites=[("registry.terraform.io", site)])

    async def scenario(d: Driver) -> None:
        assert ("did not respond like a registry" in d.detail) is lacks_service, d.text
        assert "appears to be blocked" not in d.detail

    repository.open(scenario)
