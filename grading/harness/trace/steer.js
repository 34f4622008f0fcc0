// steer.js - lets the user add a fault to the run that the page shows.
//
// The user selects a message, and the side panel lists the faults that are possible there, the *offers*. Under `make
// steer`, each offer is a link that reruns the test with that fault added. In a saved page, it is text to copy into
// `make show FAULTS=`. A fault that the run already has is *chosen*.
//
// seeds/show.c lists both in log/.offers, which is embedded in the page. Each line has the time in microseconds or the
// word "chosen", then a tab, and then the fault as "KIND WHO #COUNT", with " = VALUE" if its kind needs one:
//
//     chosen    lose-reply c1>s1:Echo.Say #1        the reply to c1's first call of Echo.Say at s1 is lost
//
// WHO is a link such as "c1>s1", or a node. After a colon comes a method, or a point in the node's code. "s1'2" is s1
// after a restart, and the suffix ".reply" selects a call's reply instead of its request.
//
// page.js defines byId, add(parent, tag, text, className), data (the run's nodes and events), view(), selected, panel
// (the side panel) and panels (the functions that fill it).
"use strict";
// `traceText` is the file that replays this run. `offerTexts` has a text such as "crash {node} {point}" for each kind.
const [offerLines, traceText, offerTexts] = JSON.parse(byId("offered").textContent);
const faults = offerLines.split("\n").slice(0, -1).map((line) => {
    const [us, text] = line.split("\t");
    const [kind, who, count, , value] = text.split(" ");
    return { us: Number(us), text, kind, who, value, place: `${kind} ${who} ${count}` };
});
// The word "chosen" has become NaN. The offers are in order of time.
const chosen = faults.filter((f) => Number.isNaN(f.us));
const offers = faults.filter((f) => !Number.isNaN(f.us));
// `make steer` serves the page from this machine, at a path that is a random token.
const isSteered = location.hostname === "127.0.0.1" && /^\/[\w-]{32}$/.test(location.pathname);
// Returns a fault's position among the offers. It compares `place`, which is the fault's text without its value.
const orderOf = (fault) => offers.findIndex((o) => o.place === fault.place);

// Returns the offer in words, by filling in the placeholders of its kind's text.
function describe({ kind, who, value }) {
    const [node, point = ""] = who.split(":");
    const fields = {
        node,
        point: point.replaceAll("-", " "),
        message: who.endsWith(".reply") ? "reply" : "request",
        value,
        "value/1000": value / 1000,
    };
    return offerTexts[kind].replace(/\{(.*?)\}/g, (_, name) => fields[name]);
}

// Adds a link that reruns the test with the chosen faults before `fault`, and then those in `added`: [fault] to add it,
// or [] to undo it. A fault changes all that follows it, so later faults are dropped, and the link says so. Its query
// lists the faults, and its fragment has the item to select.
function addLink(parent, words, fault, added) {
    if (!isSteered) {
        add(parent, "code", fault.text, "fault");
        return;
    }
    const kept = chosen.filter((f) => orderOf(f) < orderOf(fault));
    const dropped = chosen.filter((f) => f !== fault && !kept.includes(f)).length;
    const also = dropped === 0 ? "" : ` (also removes ${dropped === 1 ? "the later fault" : `${dropped} later faults`})`;
    const line = add(parent, "a", words + also, "fault");
    // The new run has the same items up to the fault, and others after it.
    const item = Math.min(selected ?? 0, offers[orderOf(fault)]?.event?.i ?? Infinity);
    line.href = `?${encodeURIComponent([...kept, ...added].map((f) => f.text).join(";"))}#v${view()}-${item}`;
}

// --- Where a fault would strike ---

// Returns where to look for an offer's event: the `node` that has it, a test whether an event `fits` the fault's link
// and method, and the `kinds` of events that occur at the fault's own time.
function siteOf(offer) {
    const [place, detail = ""] = offer.who.split(":");
    const [first, server] = place.replace(/'\d+|\.reply$/g, "").split(">");
    const replies = ["reply", "lost_reply"];
    if (server === undefined) {
        const [, point, method] = /^(before-the-handler|after-the-.*reply)-of-(.*)/.exec(detail) ?? [];
        if (!point) return { node: first, fits: () => true, kinds: [] }; // such as a write to the disk
        const fits = (e) => e.to === first && e.method === method;
        return { node: first, fits, kinds: point === "before-the-handler" ? ["receive"] : replies };
    }
    const fits = (e) => e.to === server && data.nodes[events.get(e.call)?.node] === first && (!detail || e.method === detail);
    if (detail) return { node: server, fits, kinds: ["receive", "lost_request", "late"] };
    return place.endsWith(".reply") ? { node: server, fits, kinds: replies } : { node: first, fits, kinds: ["send"] };
}

// Sets each offer's `event`. Several calls may pass one place at the same time, and their offers are then in the same
// order as their events. A fault without an event of its own gets the node's last fitting one.
function placeOffers() {
    const ofNode = new Map(data.nodes.map((name, n) => [name, data.events.filter((e) => e.node === n)]));
    const counts = new Map();
    for (const offer of offers) {
        const moment = `${offer.us} ${offer.kind} ${offer.who} ${offer.value}`;
        const earlier = counts.get(moment) ?? 0;
        counts.set(moment, earlier + 1);
        const { node, fits, kinds } = siteOf(offer);
        const past = (ofNode.get(node) ?? []).filter((e) => e.us <= offer.us && fits(e));
        offer.event = past.filter((e) => e.us === offer.us && kinds.includes(e.kind))[earlier] ?? past.at(-1);
    }
}

// --- The panel and the header ---

// Adds the faults that are possible at an event to the side panel.
function addOffers(e) {
    const related = e.call === undefined ? [e] : data.events.filter((o) => o.call === e.call);
    const possible = offers.filter((o) => related.includes(o.event) && !chosen.some((f) => f.text === o.text));
    if (possible.length === 0) {
        if (isSteered) add(panel, "p", "To add a fault, select a message below “from here on faults may occur”.", "dim");
        return;
    }
    const box = add(panel, "details", "", "offers");
    box.open = isSteered;
    add(box, "summary", isSteered ? "add a fault" : "possible faults, for make show FAULTS=");
    for (const offer of possible) addLink(box, describe(offer), offer, [offer]);
}

// Adds the link that saves the run. The trace's first comment has the command that replays it, which must name the
// saved file instead of the original.
function addSaveLink(parent) {
    const text = traceText.replace(/^(#.* make replay.* FILE=).*\/run\.trace/m, "$1run.trace");
    Object.assign(add(parent, "a", "save this run"), { download: "run.trace", href: URL.createObjectURL(new Blob([text])) });
    add(parent, "span", ` for ${/make replay.*/.exec(text)} (GDB=1: in gdb)`, "dim");
}

// page.js sends this event once the whole page has loaded.
document.addEventListener("complete", () => {
    placeOffers();
    // The header lists the chosen faults, each with a link that undoes it. The links follow the selected row.
    const box = add(document.querySelector("header"), "div", "", "chosen");
    const list = add(box, "div", "");
    panels.push(() => {
        list.replaceChildren();
        for (const fault of chosen) addLink(list, `undo ${fault.text}`, fault, []);
    });
    addSaveLink(box);
    // A passing run has no failure to open at, so it opens at the first call that can get a fault.
    if (document.querySelector(".passes")) data.failure = data.events.find((e) => e.method && e.us >= offers[0]?.us)?.i ?? 0;
    panels.push(addOffers);
});
