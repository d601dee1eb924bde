"""Let a screen have the keys that its hints name, even if the review screen carries them out."""

from collections.abc import Callable, Mapping
from types import MappingProxyType

from textual.binding import Binding
from textual.screen import Screen

from lockwarden.tui.render.hints import KEYS, get_configured_keys
from lockwarden.tui.screens.bindings import BINDINGS_BY_ID


def get_binding(name: str) -> Binding:
    """Return the binding for the placeholder of a hint."""
    binding_id, _ = KEYS[name]
    return BINDINGS_BY_ID[binding_id]


def name_hint_action(name: str) -> str:
    return f"follow_hint({name!r})"


class HintKeysScreen[Result](Screen[Result]):
    _offers: Mapping[str, Callable[[], object]] = MappingProxyType({})

    def has_key(self, name: str) -> bool:
        """Return whether the key of a placeholder does its usual job on this screen."""
        usual = get_binding(name)
        is_bound = any((own.id, own.action) == (usual.id, usual.action) for _, own in self._bindings)
        return is_bound or name in self._offers

    def offer_key(self, name: str, follow: Callable[[], object], *, show: bool = True) -> None:
        """Make the key of a placeholder close this screen without a result, and call `follow`."""
        keys, label = ",".join(get_configured_keys(name)), get_binding(name).description
        bindings = list(Binding.make_bindings([Binding(keys, name_hint_action(name), label, show=show)]))
        # The screen's own keys, such as the one that confirms a write, keep their meaning under any keymap.
        own = self._bindings.key_to_bindings
        if any(binding.key in own for binding in bindings):
            return
        self._offers = {**self._offers, name: follow}
        # The footer keeps this order, and ends with help and back.
        self._bindings.key_to_bindings = {binding.key: [binding] for binding in bindings} | own

    def action_follow_hint(self, name: str) -> None:
        if self.app.screen is self:
            self.dismiss(None)
            self.app.call_next(self._offers[name])
