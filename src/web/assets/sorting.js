// Sorts the rows that a table shows. A table whose headings are links is sorted by the server.

const tableOrders = new Map(); // by the label of the table
const collator = new Intl.Collator("en", { numeric: true });
const unitSizes = { kB: 1e3, MB: 1e6, GB: 1e9, TB: 1e12, µs: 1e-6, ms: 1e-3, min: 60, h: 3600, days: 86400 };

function sortValue(cell) {
    const time = cell.querySelector("time");
    if (time) {
        return Date.parse(time.dateTime);
    }
    const text = cell.textContent.trim().replace(/(\d),(?=\d{3})/g, "$1");
    const [, number, unit] = text.match(/^[~≤≥>]? ?(-?\d+(?:\.\d+)?)\+?(?: (\S+))?$/) ?? [];
    return number ? number * (unitSizes[unit] ?? 1) : text;
}

// Strings, including those of empty cells, come before numbers.
function compareValues(a, b) {
    if (typeof a !== typeof b) {
        return typeof a === "string" ? -1 : 1;
    }
    return typeof a === "string" ? collator.compare(a, b) : a - b;
}

function labelOf(table) {
    return table.parentNode.getAttribute("aria-label");
}

function addSortButtons(table) {
    for (const head of table.querySelectorAll("thead th:not(.pick, .do)")) {
        const isChart = table.tBodies[0].rows[0]?.cells[head.cellIndex]?.matches(".past");
        if (!isChart && !head.querySelector("button")) {
            const button = document.createElement("button");
            button.type = "button";
            button.title = "Sort the rows of this page";
            button.append(...head.childNodes);
            head.append(button);
        }
    }
}

function sortRows(table, { column, sign }) {
    table.querySelector("[aria-sort]")?.removeAttribute("aria-sort");
    table.rows[0].cells[column].setAttribute("aria-sort", sign > 0 ? "ascending" : "descending");
    const valueOf = row => row.cells[column] ? sortValue(row.cells[column]) : "";
    const rows = [...table.tBodies[0].rows].sort((a, b) => sign * compareValues(valueOf(a), valueOf(b)));
    table.tBodies[0].replaceChildren(...rows);
}

// Prepares this page, or a newer version of it before that is patched in.
function sortTables(page) {
    for (const table of page.querySelectorAll(".scroll > table")) {
        if (!table.closest(".timeline") && !table.querySelector("thead a")) {
            addSortButtons(table);
            if (tableOrders.has(labelOf(table))) {
                sortRows(table, tableOrders.get(labelOf(table)));
            }
        }
    }
}

document.addEventListener("click", event => {
    const head = event.target.closest("thead button")?.parentNode;
    if (head) {
        const table = head.closest("table");
        const current = head.getAttribute("aria-sort");
        const descends = current ? current === "ascending" : head.matches(".n");
        const order = { column: head.cellIndex, sign: descends ? -1 : 1 };
        tableOrders.set(labelOf(table), order);
        sortRows(table, order);
    }
});
