// Leads from a link without the secret folder to the same page inside it; see http/secrets.hpp.

const ticketKey = "skein ticket " + location.pathname.replace(/(\/[0-9a-kmnp-x]{26})?\/[^/]*$/, "/");
let ownTicket;

// A signed-in page has a ticket, which is stored. A page that asks who we are has an empty one.
function handleTicket(page) {
    const offered = page.querySelector("meta[name=ticket]")?.content;
    try {
        const stored = localStorage.getItem(ticketKey);
        if (offered) {
            ownTicket = offered;
            localStorage.setItem(ticketKey, offered);
        } else if (offered === "" && stored && stored !== ownTicket) {
            localStorage.removeItem(ticketKey); // or a browser that has lost its cookie would go in circles
            const query = (location.search ? location.search + "&" : "?") + "ticket=" + stored;
            document.body.hidden = true;
            location.replace(query + location.hash);
        }
    } catch {
        // The browser forbids local storage. The page says how to sign in.
    }
}
