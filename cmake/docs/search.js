// The page of search results. `add_search` writes `searchSections`, and Lunr ranks them.
"use strict";

(() => {
    const maxResults = 50;
    const excerptLength = 240;

    // Splits "Boost.Asio" and "queue::enqueue", but not "max_attempts".
    lunr.tokenizer.separator = /\W/;
    const wordsOf = text => lunr.tokenizer(text.replaceAll("skein::", "")).map(String);
    const stemOf = word => String(lunr.stemmer(new lunr.Token(word)));

    const index = lunr(builder => {
        builder.pipeline.remove(lunr.stopWordFilter); // "after", "get" and "why" are names here
        builder.field("title", {boost: 5});
        builder.field("text");
        searchSections.forEach(({title, text}, id) => {
            // "attempts" should also find "max_attempts".
            const partsOfName = title.includes("_") ? title.replaceAll("_", " ") : "";
            builder.add({id, title, text: `${text} ${partsOfName}`});
        });
    });

    // A word that occurs nowhere may be unfinished, so it matches as a prefix.
    function requireWord(query, word) {
        const isKnown = index.query(probe => probe.term(word)).length > 0;
        query.term(isKnown ? word : `${word}*`,
                   {presence: lunr.Query.presence.REQUIRED, usePipeline: isKnown});
    }

    // Returns the sections that contain all of the words. Those with exactly that name come first.
    function find(words) {
        const isNamed = ({title}) => wordsOf(title).join() === words.join();
        return index.query(query => words.forEach(word => requireWord(query, word)))
            .map(({ref, matchData}) => ({...searchSections[ref], stems: Object.keys(matchData.metadata)}))
            .sort((left, right) => isNamed(right) - isNamed(left));
    }

    function element(tag, ...children) {
        const result = document.createElement(tag);
        result.append(...children);
        return result;
    }

    // Returns the text around the first match, with the matching words marked.
    function excerptOf({text, stems}) {
        const matches = word => stems.includes(stemOf(word.toLowerCase()));
        const first = [...text.matchAll(/\w+/g)].find(([word]) => matches(word))?.index ?? 0;
        const begin = text.lastIndexOf(" ", first - excerptLength / 3) + 1;
        const end = text.indexOf(" ", begin + excerptLength);
        const excerpt = (begin ? "… " : "") + (end < 0 ? text.slice(begin) : `${text.slice(begin, end)} …`);
        return excerpt.split(/(\w+)/).map(word => matches(word) ? element("mark", word) : word);
    }

    function itemOf(section) {
        const link = element("a", section.title);
        link.href = section.link;
        return element("li", link, " ", element("small", section.page), element("p", ...excerptOf(section)));
    }

    function show(question) {
        const words = wordsOf(question);
        const found = words.length ? find(words) : [];
        const limit = found.length > maxResults ? `, of which the best ${maxResults} are shown` : "";
        document.getElementById("search-status").textContent = words.length
            ? `Results for “${question}”: ${found.length}${limit}.`
            : "Type words or a name into the search box.";
        document.getElementById("search-results").replaceChildren(...found.slice(0, maxResults).map(itemOf));
    }

    const box = document.querySelector("#search-box input");
    box.value = new URLSearchParams(location.search).get("q") ?? "";
    box.addEventListener("input", () => {
        history.replaceState(null, "", `?${new URLSearchParams({q: box.value})}`);
        show(box.value);
    });
    box.focus();
    show(box.value);
})();
