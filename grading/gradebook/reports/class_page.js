// Sorts a table by the clicked column; a second click reverses the order. The page's
// entry in the browser's history remembers the order, so that Back returns to it.
function sort(table, column, way) {
  const heads = [...table.querySelectorAll("th")];
  const isNumber = heads[column].classList.contains("n");
  const key = row => row.cells[column].dataset.key;
  const rows = [...table.tBodies[0].rows];
  rows.sort((a, b) => (way === "ascending" ? 1 : -1) *
    (isNumber ? key(a) - key(b) : key(a).localeCompare(key(b))));
  table.tBodies[0].append(...rows);
  for (const th of heads) th.removeAttribute("aria-sort");
  heads[column].setAttribute("aria-sort", way);
}

document.querySelectorAll("table.sortable").forEach((table, number) => {
  table.querySelectorAll("th").forEach((th, column) => {
    const button = document.createElement("button");
    button.append(...th.childNodes);
    th.append(button);
    button.onclick = () => {
      const first = th.classList.contains("n") ? "descending" : "ascending";
      const reversed = { ascending: "descending", descending: "ascending" };
      const way = reversed[th.getAttribute("aria-sort")] ?? first;
      sort(table, column, way);
      history.replaceState({ ...history.state, [number]: [column, way] }, "");
    };
  });
  if (history.state?.[number]) sort(table, ...history.state[number]);
});
