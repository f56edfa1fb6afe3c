// Labels each table cell with its column's heading, which site.css shows on narrow screens.
for (const table of document.querySelectorAll("main table")) {
  const headings = [...table.querySelectorAll("th")].map((heading) => heading.textContent);

  for (const cell of table.querySelectorAll("td")) {
    cell.dataset.heading = headings[cell.cellIndex];
  }
}
