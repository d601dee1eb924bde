"""A server with several branches, its clones, and the base that is chosen in them."""

from lockwarden.core.workspace.git.automatic_base import choose_base, find_automatic_base
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

MAIN = "refs/remotes/origin/main"


def edit(work, name):
    work.write(name, b"# edited\n")
    return work.commit(name)


def choose(work, **variables):
    return choose_base(work.repository(), work.environ | variables)


def find(*works):
    return find_automatic_base(UntrustedPaths(tuple(work.folder for work in works)), works[0].environ)


def build_server(work):
    """`develop` is ahead of `main`, and `staging` of `develop`. `topic` left `main` before its last commit."""
    edit(work, "first.tf")
    edit(work, "second.tf")
    work.git("checkout", "-b", "topic")
    edit(work, "topic.tf")
    work.git("checkout", "main")
    edit(work, "main.tf")
    for name in ("develop", "staging"):
        work.git("checkout", "-b", name)
        edit(work, f"{name}.tf")
    work.git("checkout", "main")
    return work


def clone(home, server, *options):
    work = home.clone(server.folder, "clone", *options)
    work.git("config", "user.name", "Ada")
    work.git("config", "user.email", "ada@example.test")
    return work
