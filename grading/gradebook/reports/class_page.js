// Sorts a table by the clicked column; a second click reverses the order.
for (const table of document.querySelectorAll("table.sortable")) {
  table.querySelectorAll("th").forEach((th, column) => {
    const button = document.createElement("button");
    button.append(...th.childNodes);
    th.append(button);
    let way = th.classList.contains("n") ? -1 : 1;
    button.onclick = () => {
      const rows = [...table.tBodies[0].rows];
      const key = row => row.cells[column].dataset.key;
      rows.sort((a, b) => way * (th.classList.contains("n") ?
        key(a) - key(b) : key(a).localeCompare(key(b))));
      way = -way;
      table.tBodies[0].append(...rows);
    };
  });
}
