"""Rules for which module calls can be pinned to an immutable source."""

from lockwarden.core.review.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.review.modules.model.listing import ListedCall
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.urls.source_redaction import redact_committed_source

NOTHING_TO_PIN = frozenset({Pinning.LOCAL, Pinning.IMMUTABLE})
"""These calls are already fully pinned."""


def get_pinned_source(listed: ListedCall) -> str:
    """Return the immutable source to write, or an empty string if `find_pin_blocker` gives a reason."""
    return listed.resolution.pinned if isinstance(listed.resolution, Resolved) and not find_pin_blocker(listed) else ""


def find_pin_blocker(listed: ListedCall) -> str:
    """Return why a call cannot be pinned, or an empty string.

    A source that moved after it was locked is never pinned, because the new revision has not been accepted.
    """
    classification, resolution = listed.classification, listed.resolution
    if classification.pinning is Pinning.LOCAL:
        return "a local module needs no pin because it is versioned with the configuration that calls it"
    if classification.pinning is Pinning.IMMUTABLE:
        return "the module source is already pinned"
    if classification.pinning in {Pinning.UNKNOWN, Pinning.REFUSED}:
        return classification.reason
    if not listed.is_editable:
        return "the `module` block is inside a downloaded module, so `init` would overwrite any edit"
    if resolution is None:
        return Hint("the commit or digest to pin has not been looked up yet", Action.QUERY_MODULES)
    if isinstance(resolution, Unresolved):
        return f"cannot resolve the module source: {resolution.reason}"
    entry = None if listed.lock_comparison is None else listed.lock_comparison.entry
    if entry is not None and entry.revision and entry.revision != resolution.revision:
        return "the module changed upstream since it was locked. Review and accept that change before pinning"
    if not resolution.pinned and classification.kind == "registry":
        return "a registry module cannot be pinned to a commit or digest. Use the underlying Git or archive URL instead"
    if not resolution.pinned:
        return "this module source cannot be pinned to a commit or digest"
    if listed.call.span is None:
        return (
            Hint(
                "edit the Terragrunt `source` by hand. `lockwarden modules --resolve` shows the pinned address to use",
                Action.PIN_MANUALLY,
                source=redact_committed_source(resolution.pinned),
            )
            if listed.call.is_terragrunt
            else "`source` is not a literal string, so it cannot be edited automatically"
        )
    return ""


def needs_copy_comparison(listed: ListedCall) -> bool:
    """Return whether only an installed copy can show that the tag to pin has moved."""
    if listed.classification.pinning is not Pinning.NAMED or find_pin_blocker(listed):
        return False
    entry = None if listed.lock_comparison is None else listed.lock_comparison.entry
    return entry is None or not entry.revision


def explain_differing_copy(comparison: CopyComparison, directory: str) -> str:
    """Return why the installed copy in `directory` keeps its source from being pinned, or an empty string."""
    if comparison.state is CopyState.EQUAL:
        return ""
    if comparison.state is CopyState.UNKNOWN:
        return f"cannot compare the module with its installed copy in {directory}: {comparison.reason}"
    cause = f"the tag has moved since the module was installed in {directory}"
    if comparison.state is not CopyState.OTHER_REVISION:
        cause = f"the module differs from its installed copy in {directory}, so its tag may have moved"
    return cause + ". Review the change, then run `terraform get -update` or `tofu get -update` before pinning"
