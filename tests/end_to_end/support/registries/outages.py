"""Make selected requests to a project's servers fail."""

import re

from builders.versioned_releases import WINDOWS
from end_to_end.support.repositories.fix_project import Project
from servers.https import make_world_handler

from lockwarden.demo.world import Response, World


def publish_without_windows_package(project: Project, name: str, *others: str) -> None:
    release = project.releases[name]
    failure = {release.package_path(WINDOWS): Response.from_status(404)}
    project.server.serve(make_world_handler(project.publish(name, *others).with_responses(release.host, failure)))


def fail_requests(project: Project, world: World, pattern: str, status: int = 503) -> None:
    def respond(host: str, path: str, headers) -> Response:
        if re.search(pattern, host + path):
            if status == 403:
                return Response(status=status)  # `Retry-After` would make it a rate limit.
            return Response(status=status, headers=(("Retry-After", "0"),))
        return world.respond(host, path)

    project.server.serve(respond)
