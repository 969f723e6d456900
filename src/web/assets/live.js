// Pages are complete without this. It keeps them up to date, shows times in the viewer's zone and the
// values of charts, and selects all rows at once. The other scripts are served in front of it, as one file.

const units = [[86400, " days"], [3600, " h"], [60, " min"], [1, " s"]];

function distance(at) {
    const seconds = Math.round((at - Date.now()) / 1000);
    const length = Math.abs(seconds);
    for (const [size, name] of units) {
        if (length >= 2 * size) {
            const text = Math.round(length / size) + name;
            return seconds < 0 ? text + " ago" : "in " + text;
        }
    }
    return "now";
}

function showTimes(page) {
    for (const time of page.querySelectorAll("time")) {
        const at = new Date(time.dateTime);
        const text = time.matches(".date")
            ? at.toLocaleString(undefined, { dateStyle: "medium", timeStyle: "long" }) : distance(at);
        if (time.textContent !== text && !isSelected(time)) {
            time.textContent = text;
        }
        time.title = at.toLocaleString(undefined, { dateStyle: "full", timeStyle: "long" });
    }
}

function picked(part) {
    return part.querySelectorAll("td.pick input:checked");
}

function addPicker() {
    const head = document.querySelector("th.pick");
    if (!head || head.querySelector("input") || !document.querySelector("td.pick input")) {
        return;
    }
    const all = document.createElement("input");
    all.type = "checkbox";
    all.setAttribute("aria-label", "Select all rows on this page");
    all.addEventListener("change", () => {
        for (const box of document.querySelectorAll("td.pick input")) {
            box.checked = all.checked;
        }
        countPicked();
    });
    head.append(all);
}

function countPicked() {
    const option = document.querySelector("select[name=which] option[value=picked]");
    if (option) {
        const count = picked(document).length;
        option.textContent = count ? `Selected jobs (${count})` : "Selected jobs";
    }
}

// A field beside a button belongs to that button.
function pressOwnButton(event) {
    if (event.key === "Enter" && !event.isComposing && event.target.matches(".with input")) {
        event.preventDefault();
        event.target.previousElementSibling.click();
    }
}

// On a phone, the tabs are wider than the page.
function showTab() {
    const tab = document.querySelector(".tabs [aria-current]");
    if (tab) {
        tab.closest("ul").scrollLeft = tab.offsetLeft - 60;
    }
}

function prepare() {
    addPicker();
    countPicked();
}

// Shows the values of a chart at the minute under the pointer.
function showValues(event) {
    document.getElementById("values")?.remove();
    const chart = event.target.closest?.(".chart");
    if (!chart) {
        return;
    }
    const box = chart.getBoundingClientRect();
    const count = chart.viewBox.baseVal.width;
    const step = Math.max(0, Math.min(count - 1, Math.floor(count * (event.clientX - box.left) / box.width)));
    const values = chart.dataset.lines.split(";").map(line => line.split("|"))
        .filter(line => line[step + 1])
        .map(line => `${line[step + 1]} ${line[0]}`);
    const time = new Date(1000 * (Number(chart.dataset.begin) + step * chart.dataset.interval));
    const format = { dateStyle: chart.dataset.interval > 60 ? "medium" : undefined, timeStyle: "short" };
    const label = document.createElement("div");
    label.id = "values";
    label.textContent = `${time.toLocaleString(undefined, format)}: ${values.join(", ") || "nothing reported"}`;
    document.body.append(label);
    const rightmost = document.documentElement.clientWidth - label.offsetWidth;
    label.style.left = Math.max(0, Math.min(rightmost, event.clientX - label.offsetWidth / 2)) + "px";
    label.style.top = scrollY + box.top - label.offsetHeight - 4 + "px";
}

// The page is live only while events arrive and the last reading has succeeded.
function showState(connection) {
    const text = isPaused ? "not live" : connection;
    const state = document.getElementById("live");
    state.hidden = false;
    if (state.textContent !== text) {
        state.textContent = text;
    }
    document.body.classList.toggle("stale", text !== "live" && !isPaused);
    document.body.classList.toggle("paused", isPaused);
}

async function readPage(answer) {
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    showTimes(page);
    sortTables(page);
    return page;
}

function showTrouble(connection, text) {
    showState(connection);
    const trouble = document.getElementById("trouble");
    if (trouble.textContent !== text) {
        trouble.textContent = text;
    }
}

async function refresh() {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(20_000) });
    const fresh = await readPage(answer);
    const isOutagePage = document.getElementById("failure");
    if (answer.status === 401) {
        showTrouble("signed out", "The dashboard has been restarted with new tokens. Open its new link, " +
            "and this page will go on.");
        handleTicket(fresh); // another page stores a new one when it signs in
    } else if (answer.status === 503 && fresh.getElementById("failure")) {
        const reason = fresh.querySelector("#failure p").textContent;
        showTrouble("database unavailable", isOutagePage ? "" : `The database cannot be used: ${reason}`);
    } else if (!fresh.getElementById("trouble")) {
        throw new Error("this is the error page of a proxy");
    } else if (isOutagePage) {
        location.reload();
    } else {
        showPage(fresh);
    }
}

function showPage(fresh) {
    showState(events?.readyState === EventSource.OPEN ? "live" : "not connected");
    handleTicket(fresh);
    // Between the clicks of a double click, a form must keep its place and its stamp.
    if (isPaused || search || performance.now() < submittedAt + 5000) {
        return;
    }
    for (const part of document.querySelectorAll("#trouble, [data-live]")) {
        const next = fresh.getElementById(part.id);
        if (next) {
            patch(part, next);
        }
    }
    prepare();
}

// "Continue searching" goes on by itself until it finds something, or is clicked again.
let search;
async function searchOn(event) {
    const onward = () => document.querySelector("#extent a");
    if (event.target !== onward() || event.ctrlKey || event.metaKey || event.shiftKey) {
        return;
    }
    event.preventDefault();
    if (search) {
        search.abort();
        return;
    }
    search = new AbortController();
    try {
        do {
            onward().textContent = "Stop";
            const fresh = await readPage(await fetch(onward().href, { signal: search.signal }));
            if (fresh.querySelector(":is(#matches, #jobs, #events) table") || !fresh.getElementById("extent")) {
                location.assign(onward().href); // to the matches, or to the error
                break;
            }
            patch(document.getElementById("extent"), fresh.getElementById("extent"));
        } while (onward());
    } catch {
        if (!search.signal.aborted) {
            location.assign(onward().href);
        }
    }
    search = undefined;
    onward()?.replaceChildren("Continue searching");
}

let isPaused = false;
let events;
let watchdog;
let isRefreshing = false;
let isOutdated = false;
let submittedAt = -Infinity;

// Updates run one at a time, and take at most half of the time.
async function update() {
    isOutdated = true;
    if (isRefreshing) {
        return;
    }
    isRefreshing = true;
    while (isOutdated) {
        isOutdated = false;
        const begin = performance.now();
        await refresh().catch(() => showTrouble("not connected", "The dashboard does not answer. This page keeps trying."));
        await new Promise(done => setTimeout(done, Math.max(700, performance.now() - begin)));
    }
    isRefreshing = false;
}

function reconnectIn(milliseconds) {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => {
        if (events?.readyState === EventSource.OPEN) {
            showState("not connected");
        }
        listen();
    }, milliseconds);
}

function togglePause(event) {
    isPaused = !isPaused;
    event.target.textContent = isPaused ? "Resume updates" : "Pause updates";
    showState("connecting");
    listen();
}

// A browser has few connections to one host, so pages that nobody sees give theirs back.
function listen() {
    const longestSilence = 25_000; // the server sends an event about every 10 s
    clearTimeout(watchdog);
    events?.close();
    events = undefined;
    if (isPaused || document.hidden || !document.querySelector("[data-live]")) {
        return;
    }
    document.getElementById("pause").hidden = false;
    events = new EventSource("events");
    reconnectIn(longestSilence);
    events.onmessage = () => {
        reconnectIn(longestSilence);
        update();
    };
    // After the error page of a proxy, the browser would not try again by itself.
    events.onerror = () => {
        update(); // finds out why
        reconnectIn(3000);
    };
}

document.addEventListener("pointermove", showValues);
document.addEventListener("change", event => event.target.closest("td.pick") && countPicked());
document.addEventListener("click", searchOn);
document.addEventListener("keydown", pressOwnButton);
document.addEventListener("submit", event => {
    submittedAt = event.submitter?.hidden ? submittedAt : performance.now();
});
document.addEventListener("visibilitychange", listen);
document.getElementById("pause").addEventListener("click", togglePause);
setInterval(() => isPaused || showTimes(document), 5000);

// Drop the notice from the address, so that a reload does not show it again.
const address = new URL(location.href);
if (address.searchParams.has("notice")) {
    address.searchParams.delete("notice");
    history.replaceState(null, "", address);
}
handleTicket(document);
showTimes(document);
sortTables(document);
showTab();
prepare();
listen();
