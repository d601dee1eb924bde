"use strict";

// The terminal reports focus over its WebSocket, so wait for the first output before focusing it.
new MutationObserver((_, observer) => {
  if (document.body.classList.contains("-first-byte")) {
    observer.disconnect();
    document.querySelector("#terminal textarea").focus();
  }
}).observe(document.body, { attributeFilter: ["class"] });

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
