"""An evidence bundle has no token from the path of a URL, and still replays."""

from dataclasses import replace

import pytest
from end_to_end.support.documentation.doc_walkthroughs import create_signing_home
from end_to_end.support.registries.incidents import POLICY, pin
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, drop_zh, render_rule

from lockwarden.demo.world import Response

TOKEN, OTHER_TOKEN = "kQ7xZ9pL2mV8rT4wB6nY", "Zr4Tq8Lm2Xv7Kp9Wb3Nc"


def record(project: Project, *options: str) -> str:
    """Make a signed bundle, and return the option that trusts it."""
    home = create_signing_home(project.directory.parent / "signer")
    project.run("bundle", "--platform=auto", "-o", "../b.tar", f"--sign-key={home}/.ssh/id_ed25519", *options)
    data = (project.directory.parent / "b.tar").read_bytes()
    assert TOKEN.encode() not in data
    assert OTHER_TOKEN.encode() not in data
    return f"--evidence-signers={home}/signers"


@pytest.mark.parametrize("place", ["redirect", "absolute link", "relative link"])
def test_token_of_a_download(project: Project, place: str) -> None:
    world = project.publish("old")

    def respond(host, path, headers):
        if path.startswith("/releases/"):
            return Response.from_status(302, headers=(("Location", f"/{TOKEN}{path}"),))
        response = world.respond(host, path.removeprefix(f"/{TOKEN}"))
        prefix = {"redirect": "", "absolute link": f"https://{host}/{TOKEN}", "relative link": f"/{TOKEN}"}[place]
        return replace(response, body=response.body.replace(b'"/releases/', f'"{prefix}/releases/'.encode()))

    project.server.serve(respond)
    project.check("--evidence=../b.tar", record(project))


def test_replay_tells_mirrors_apart_by_their_token(project: Project) -> None:
    world = project.publish(mirrored=["old"])
    project.server.serve(lambda host, path, headers: world.respond(host, path.removeprefix(f"/{TOKEN}")))
    project.lock_file.write_text(drop_zh(project.render("old")))
    signers = record(project, f"--source={MIRROR_URL}{TOKEN}/", f"--source={MIRROR_URL}{OTHER_TOKEN}/")
    for token, is_trusted in ((TOKEN, True), (OTHER_TOKEN, False)):
        trust = render_rule(f'mirror "{MIRROR_URL}{token}/"', "trusted = true")
        project.write({POLICY: trust + pin(project.releases["old"])})
        assert (project.check("--evidence=../b.tar", signers, expected=None).code == 0) is is_trusted
