"""Serve the publication dates of releases, and write the policy that requires a minimum age."""

from datetime import UTC, datetime, timedelta

from end_to_end.support.repositories.fix_project import Project, render_rule

from lockwarden.demo.world import Response

V2_PATH = "/v2/providers/acme/widget"
VERSIONS = {"old": "1.0.0", "new": "1.1.0", "newest": "2.0.0"}


def write_policy(project: Project, *settings: str, days: int = 7) -> None:
    project.write({".lockwarden.hcl": render_rule("require", f"min_age_days = {days}", *settings)})


def format_date(age: float | str | None) -> str | None:
    if isinstance(age, int | float):
        return (datetime.now(UTC) - timedelta(days=age)).strftime("%Y-%m-%dT%H:%M:%SZ")
    return age


def serve_dates(project: Project, response: Response) -> None:
    project.publish(*VERSIONS, mirrored=VERSIONS, sites=[("registry.terraform.io", {V2_PATH: response})])


def publish(project: Project, **ages: float | str | None) -> None:
    serve_dates(project, build_dates_response(**ages))


def build_dates_response(**ages: float | str | None) -> Response:
    """Give each release its age in days, in the shape of the Terraform Registry's v2 API."""
    included = [
        {"type": "provider-versions", "attributes": {"version": VERSIONS[name], "published-at": format_date(age)}}
        for name, age in ages.items()
    ]
    other = [{"type": "categories", "attributes": {"name": "cloud"}}, {"type": "provider-versions"}]
    return Response.from_json({"data": {"attributes": {}}, "included": [*included, *other]})
