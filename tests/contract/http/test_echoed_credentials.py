"""Check that credentials echoed by a server never appear in output."""

from urllib.parse import quote

import pytest
from contract.faulty_server import Reply
from contract.http_world import OK, Run, World

TOKEN = "t0k3n+of/the-registry="
LOCATIONS = {
    "as it is": f"/log-in/{TOKEN}",
    "as a URL has it": f"/log-in/{quote(TOKEN, safe='')}",
    "over plain http": f"http://elsewhere.test/{TOKEN}",
    "before a host": f"https://{TOKEN}@elsewhere.test/",
}


def bearer_header(token: str = TOKEN) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


@pytest.mark.parametrize("location", LOCATIONS)
def test_redirect_that_exposes_token_is_rejected(location: str, run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a", Reply(status=302, headers={"Location": LOCATIONS[location]}))
        error = await world.expect_error(url, headers=bearer_header())
        assert error.code == "redirect-refused"
        assert "credentials" in error.message
        assert not [secret for secret in (TOKEN, quote(TOKEN, safe="")) if secret in error.message]
        assert world.server.requested_paths() == ["/a"]

    run(scenario)


def test_redirect_without_new_token_exposure_is_followed(run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/there", OK)
        world.server.on(f"/{quote(TOKEN)}/there", OK)
        in_query = world.server.on("/a", Reply(status=302, headers={"Location": f"/there?token={TOKEN}"}))
        already_in_path = world.server.on(
            f"/{quote(TOKEN)}/a", Reply(status=302, headers={"Location": f"/{quote(TOKEN)}/there"})
        )
        assert (await world.get(in_query, headers=bearer_header())).status == 200
        assert (await world.get(already_in_path, headers=bearer_header())).status == 200
        common_word = world.server.on("/b", Reply(status=302, headers={"Location": "/there"}))
        assert (await world.get(common_word, headers=bearer_header("there"))).status == 200

    run(scenario)


def test_token_is_redacted_from_later_responses(run: Run) -> None:
    async def scenario(world: World) -> None:
        await world.get(world.server.on("/a", OK), headers=bearer_header())
        refused = Reply(status=403, body=b'{"message": "no entry with %s"}' % TOKEN.encode())
        assert "redacted" in (await world.get(world.server.on("/b", refused))).server_message
        typed = world.server.on("/c", Reply(headers={"Content-Type": TOKEN}, body=b"{}"))
        assert TOKEN not in (await world.get(typed)).content_type
        error = await world.expect_error(typed, content_types=frozenset({"application/json"}))
        assert (error.code, TOKEN in error.message) == ("content-type", False)

    run(scenario)
