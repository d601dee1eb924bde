"use strict";
// Adds optional sorting and filtering to the tables. Cell text is never interpreted as HTML.
(() => {
  const collator = new Intl.Collator("en", { numeric: true, sensitivity: "base" });

  const make = (name, attributes, ...children) => {
    const element = document.createElement(name);
    for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
    element.append(...children);
    return element;
  };

  const controls = new Map();

  const addControls = (table, index) => {
    const body = table.tBodies[0];
    const heads = [...table.tHead.rows[0].cells];
    const rows = [...body.rows].map((row) => ({ row, tags: (row.dataset.tags || "").split(" "), text: "" }));
    const name = table.dataset.name;

    const input = make("input", { type: "search", id: `filter-${index}`, autocomplete: "off" });
    const tools = make("div", { class: "tools" }, make("label", { for: input.id }, `Filter ${name}`, input));
    let select = null;
    if (table.dataset.choices) {
      select = make("select", { id: `show-${index}` }, make("option", { value: "" }, "Everything"));
      for (const choice of table.dataset.choices.split("|")) {
        const [tag, words] = choice.split("=");
        const count = rows.filter((entry) => entry.tags.includes(tag)).length;
        if (count) select.append(make("option", { value: tag }, `${words} (${count})`));
      }
      tools.append(make("label", { for: select.id }, "Show", select));
    }
    const shown = make("output", { for: input.id, role: "status" });
    tools.append(shown);

    const filter = () => {
      const words = input.value.toLowerCase().split(/\s+/).filter(Boolean);
      const tag = select ? select.value : "";
      let count = 0;
      for (const entry of rows) {
        entry.text = entry.text || entry.row.textContent.toLowerCase();
        const matches = (!tag || entry.tags.includes(tag)) && words.every((word) => entry.text.includes(word));
        entry.row.hidden = !matches;
        count += matches ? 1 : 0;
      }
      shown.value = count === rows.length ? `${count} ${count === 1 ? "row" : "rows"}` : `${count} of ${rows.length} rows`;
    };
    input.addEventListener("input", filter);
    if (select) select.addEventListener("change", filter);
    controls.set(table, () => {
      input.value = "";
      if (select) select.value = "";
      filter();
    });

    const value = (row, column) => {
      const cell = row.cells[column];
      return cell.dataset.sort === undefined ? cell.textContent.trim() : cell.dataset.sort;
    };
    const sort = (head, column, direction) => {
      for (const entry of heads) entry.setAttribute("aria-sort", "none");
      if (direction) head.setAttribute("aria-sort", direction);
      const sign = direction === "descending" ? -1 : 1;
      const sorted = direction
        ? rows.map((entry) => ({ row: entry.row, key: value(entry.row, column) }))
        : rows.map((entry) => ({ row: entry.row, key: "" }));
      if (direction) sorted.sort((one, other) => sign * collator.compare(one.key, other.key));
      body.append(...sorted.map((entry) => entry.row));
    };
    heads.forEach((head, column) => {
      const first = head.dataset.kind === "number" ? "descending" : "ascending";
      const second = first === "ascending" ? "descending" : "ascending";
      const button = make("button", { type: "button" }, head.textContent);
      head.replaceChildren(button);
      head.setAttribute("aria-sort", "none");
      button.addEventListener("click", () => {
        const now = head.getAttribute("aria-sort");
        sort(head, column, now === first ? second : now === second ? "" : first);
      });
    });
    table.parentElement.before(tools);
    filter();
  };

  [...document.querySelectorAll("table")].forEach(addControls);

  // Clear the filter if it hides the linked row.
  const reveal = () => {
    const target = document.getElementById(location.hash.slice(1));
    const table = target && target.closest("table");
    if (!table || !target.hidden) return;
    controls.get(table)();
    target.scrollIntoView();
  };
  window.addEventListener("hashchange", reveal);
  document.addEventListener("click", (event) => {
    const link = event.target.closest("a[href^='#']");
    if (link && link.hash === location.hash) reveal();
  });
})();
