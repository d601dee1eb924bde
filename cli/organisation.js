"use strict";
// Adds optional sorting and filtering to the tables. Cell text is never interpreted as HTML.
(() => {
  const collator = new Intl.Collator("en", { numeric: true, sensitivity: "base" });

  const createElement = (name, attributes, ...children) => {
    const element = document.createElement(name);
    for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
    element.append(...children);
    return element;
  };

  const filterResets = new Map();

  const addControls = (table, index) => {
    const body = table.tBodies[0];
    const headers = [...table.tHead.rows[0].cells];
    const rows = [...body.rows].map((row) => ({ row, tags: (row.dataset.tags || "").split(" "), text: "" }));
    const name = table.dataset.name;

    const input = createElement("input", { type: "search", id: `filter-${index}`, autocomplete: "off" });
    const tools = createElement("div", { class: "tools" }, createElement("label", { for: input.id }, `Filter ${name}`, input));
    let select = null;
    if (table.dataset.choices) {
      select = createElement("select", { id: `show-${index}` }, createElement("option", { value: "" }, "All"));
      for (const choice of table.dataset.choices.split("|")) {
        const [tag, label] = choice.split("=");
        const count = rows.filter((entry) => entry.tags.includes(tag)).length;
        if (count) select.append(createElement("option", { value: tag }, `${label} (${count})`));
      }
      tools.append(createElement("label", { for: select.id }, "Show", select));
    }
    const rowCount = createElement("output", { for: input.id, role: "status" });
    tools.append(rowCount);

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
      rowCount.value = count === rows.length ? `${count} ${count === 1 ? "row" : "rows"}` : `${count} of ${rows.length} rows`;
    };
    input.addEventListener("input", filter);
    if (select) select.addEventListener("change", filter);
    filterResets.set(table, () => {
      input.value = "";
      if (select) select.value = "";
      filter();
    });

    const getSortKey = (row, column) => {
      const cell = row.cells[column];
      return cell.dataset.sort === undefined ? cell.textContent.trim() : cell.dataset.sort;
    };
    const sort = (header, column, direction) => {
      for (const cell of headers) cell.setAttribute("aria-sort", "none");
      if (direction) header.setAttribute("aria-sort", direction);
      const sign = direction === "descending" ? -1 : 1;
      const sorted = direction
        ? rows.map((entry) => ({ row: entry.row, key: getSortKey(entry.row, column) }))
        : rows.map((entry) => ({ row: entry.row, key: "" }));
      if (direction) sorted.sort((left, right) => sign * collator.compare(left.key, right.key));
      body.append(...sorted.map((entry) => entry.row));
    };
    headers.forEach((header, column) => {
      const first = header.dataset.kind === "number" ? "descending" : "ascending";
      const second = first === "ascending" ? "descending" : "ascending";
      const button = createElement("button", { type: "button" }, header.textContent);
      header.replaceChildren(button);
      header.setAttribute("aria-sort", "none");
      button.addEventListener("click", () => {
        const current = header.getAttribute("aria-sort");
        sort(header, column, current === first ? second : current === second ? "" : first);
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
    filterResets.get(table)();
    target.scrollIntoView();
  };
  window.addEventListener("hashchange", reveal);
  document.addEventListener("click", (event) => {
    const link = event.target.closest("a[href^='#']");
    if (link && link.hash === location.hash) reveal();
  });
})();
