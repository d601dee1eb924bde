"use strict";

// The terminal is created by an earlier load handler, which does not focus it.
window.addEventListener("load", () => document.querySelector("#terminal textarea").focus());

// Leaving the page ends the session. After any input, it may hold unsaved decisions.
let hasInput = false;
for (const type of ["keydown", "pointerdown"]) {
  window.addEventListener(type, () => { hasInput = true; }, { capture: true });
}
window.addEventListener("beforeunload", (event) => {
  if (hasInput && !document.body.classList.contains("-closed")) {
    event.preventDefault();
    event.returnValue = true;
  }
});
