// Makes a part of the page equal to a newer version. It keeps the nodes that both have, and with them
// their scrolling, focus, selection and input.

// Nodes with the same key stand for the same thing. A row must never become that of another job,
// because its checkbox or button would then act on something that the viewer has not chosen.
function keyOf(node) {
    if (node.nodeName === "TR" && node.parentNode.nodeName === "TBODY") {
        const head = node.querySelector("th");
        return "row " + (node.querySelector(".pick input")?.value ??
            head?.querySelector("a")?.getAttribute("href") ?? head?.firstChild?.textContent);
    }
    const choice = node.matches?.("button, [type=checkbox]") ? node.value : "";
    const names = ["id", "name"].map(name => node.getAttribute?.(name));
    return [node.nodeName, ...names, choice, node.matches?.(".scroll")].join(" ");
}

function isSelected(node) {
    const selection = getSelection();
    return !selection.isCollapsed && selection.getRangeAt(0).intersectsNode(node);
}

function isInUse(node) {
    return node.contains(document.activeElement) || isSelected(node) ||
        Boolean(node.querySelector?.("td.pick input:checked"));
}

function isEdited(form) {
    return form.matches(".returned") || [...form.querySelectorAll("input, textarea, option")].some(
        field => field.matches("option") ? field.selected !== field.defaultSelected
            : field.value !== field.defaultValue);
}

function digestsOf(form) {
    return [...form.querySelectorAll("[name^=shown_]")].map(field => field.value).join();
}

// Fields and their digests change together or not at all. Otherwise the form would write values back
// that the viewer has not typed.
function patchEditForm(form, next) {
    if (!isEdited(form) && !isInUse(form) && digestsOf(form) !== digestsOf(next)) {
        form.replaceChildren(...next.childNodes);
    }
}

// A form that has come back has its input in its attributes, which an update must not reset.
function isViewersOwn(element, attribute) {
    return ["open", "checked", "selected"].includes(attribute) ||
        (attribute === "value" && element.matches("input:not([type=hidden])"));
}

function patchAttributes(element, next) {
    for (const name of new Set([...element.getAttributeNames(), ...next.getAttributeNames()])) {
        const value = next.getAttribute(name);
        if (isViewersOwn(element, name) || value === element.getAttribute(name)) {
            continue;
        }
        if (value === null) {
            element.removeAttribute(name);
        } else {
            element.setAttribute(name, value);
        }
    }
}

// Returns the old child for each new one that has one, and removes the other old children. A row that
// is in use stays, and is marked as having left the list. So does an edited form of a job.
function matchChildren(parent, next) {
    const byKey = new Map();
    for (const child of parent.childNodes) {
        const key = keyOf(child);
        (byKey.get(key) ?? byKey.set(key, []).get(key)).push(child);
    }
    const matches = new Map([...next.childNodes].map(child => [child, byKey.get(keyOf(child))?.shift()]));
    for (const child of [...byKey.values()].flat()) {
        if (child.nodeName === "TR" && isInUse(child)) {
            child.classList.add("left");
            child.title = "No longer in this list";
        } else if (![...child.querySelectorAll?.("details form.change") ?? []].some(isEdited)) {
            child.remove();
        }
    }
    return matches;
}

function patchChildren(parent, next) {
    let position = null; // the last child that is in its place
    for (const [fresh, old] of matchChildren(parent, next)) {
        if (old) {
            patch(old, fresh);
        }
        let following = position ? position.nextSibling : parent.firstChild;
        while (following?.matches?.("tr.left")) {
            following = following.nextSibling;
        }
        // A node loses its focus and selection when it is moved, so the others move around it.
        const stays = old && (old === following || (isInUse(old) && (!position ||
            position.compareDocumentPosition(old) & Node.DOCUMENT_POSITION_FOLLOWING)));
        position = stays ? old : parent.insertBefore(old ?? fresh, following);
    }
}

function patch(node, next) {
    if (node.nodeType !== Node.ELEMENT_NODE) {
        if (node.nodeValue !== next.nodeValue && !isSelected(node)) {
            node.nodeValue = next.nodeValue;
        }
    } else if (node.matches("form.change") && digestsOf(node)) {
        patchEditForm(node, next);
    } else if (!node.isEqualNode(next)) {
        patchAttributes(node, next);
        if (!node.matches("th.pick, textarea")) { // their content is the script's, or the viewer's
            patchChildren(node, next);
        }
    }
}
