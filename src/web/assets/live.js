"use strict";

// Pages are complete without this. It keeps them up to date, shows times in the viewer's zone and the
// values of charts, and selects all rows at once.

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

function showTimes() {
    for (const time of document.querySelectorAll("time")) {
        const at = new Date(time.dateTime);
        const text = distance(at);
        if (time.textContent !== text) {
            time.textContent = text;
        }
        time.title = at.toLocaleString(undefined, { dateStyle: "full", timeStyle: "long" });
    }
}

function picked(part) {
    return part.querySelectorAll("td.pick input:checked");
}

// What somebody is about to use must not move under the mouse.
function isInUse(part) {
    const focused = document.activeElement;
    return picked(part).length > 0 ||
        (part.contains(focused) && focused.matches("input, select, textarea"));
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

// On a phone, the tabs are wider than the page.
function showTab() {
    const tab = document.querySelector(".tabs [aria-current]");
    if (tab) {
        tab.closest("ul").scrollLeft = tab.offsetLeft - 60;
    }
}

function prepare() {
    showTimes();
    showTab();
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
    const minute = Math.max(0, Math.min(59, Math.floor(60 * (event.clientX - box.left) / box.width)));
    const values = chart.dataset.lines.split(";").map(line => line.split(","))
        .filter(line => line[minute + 1])
        .map(line => `${Number(line[minute + 1]).toLocaleString("en")} ${line[0]}`);
    const time = new Date(Date.now() - (59 - minute) * 60_000);
    const label = document.createElement("div");
    label.id = "values";
    label.textContent =
        `${time.toLocaleTimeString(undefined, { timeStyle: "short" })}: ${values.join(", ") || "no data"}`;
    document.body.append(label);
    const rightmost = document.documentElement.clientWidth - label.offsetWidth;
    label.style.left = Math.max(0, Math.min(rightmost, event.clientX - label.offsetWidth / 2)) + "px";
    label.style.top = scrollY + box.top - label.offsetHeight - 4 + "px";
}

// The page is live only while events arrive and the last reading has succeeded.
function showState(text) {
    const state = document.getElementById("live");
    state.hidden = false;
    if (state.textContent !== text) {
        state.textContent = text;
    }
    document.body.classList.toggle("stale", text !== "live");
}

async function refresh() {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(20_000) });
    if (!answer.ok) {
        showState(answer.status === 503 ? "database unavailable" : "not connected");
        return;
    }
    if (events?.readyState === EventSource.OPEN) {
        showState("live");
    }
    const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
    for (const part of document.querySelectorAll("[data-live]")) {
        const next = fresh.getElementById(part.id);
        if (next && !isInUse(part) && next.innerHTML !== part.source) {
            const focused = part.contains(document.activeElement) && document.activeElement.href;
            const source = next.innerHTML;
            const details = next.querySelector("details");
            if (details) {
                details.open = part.querySelector("details")?.open ?? false;
            }
            part.replaceChildren(...next.childNodes);
            part.source = source;
            if (focused) {
                [...part.querySelectorAll("a")].find(link => link.href === focused)?.focus();
            }
        }
    }
    prepare();
}

let events;
let watchdog;
let isRefreshing = false;
let isOutdated = false;

// One at a time, and never more than half of the time.
async function update() {
    isOutdated = true;
    if (isRefreshing) {
        return;
    }
    isRefreshing = true;
    while (isOutdated) {
        isOutdated = false;
        const begin = performance.now();
        await refresh().catch(() => showState("not connected"));
        await new Promise(done => setTimeout(done, Math.max(700, performance.now() - begin)));
    }
    isRefreshing = false;
}

function reconnectIn(milliseconds) {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => {
        showState("not connected");
        listen();
    }, milliseconds);
}

// A browser has few connections to one host, so pages that nobody sees give theirs back.
function listen() {
    const longestSilence = 25_000; // the server sends an event about every 10 s
    clearTimeout(watchdog);
    events?.close();
    events = undefined;
    if (document.hidden || !document.querySelector("[data-live]")) {
        return;
    }
    events = new EventSource("events");
    reconnectIn(longestSilence);
    events.onmessage = () => {
        reconnectIn(longestSilence);
        update();
    };
    // After the error page of a proxy, the browser would not try again by itself.
    events.onerror = () => {
        showState("not connected");
        reconnectIn(3000);
    };
}

document.addEventListener("pointermove", showValues);
document.addEventListener("change", event => event.target.closest("td.pick") && countPicked());
document.addEventListener("visibilitychange", listen);
setInterval(showTimes, 5000);

// A notice is for one reading of the page.
const address = new URL(location.href);
if (address.searchParams.has("notice")) {
    address.searchParams.delete("notice");
    history.replaceState(null, "", address);
}
prepare();
listen();
