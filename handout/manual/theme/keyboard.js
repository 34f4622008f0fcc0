// keyboard.js - makes all of Material's controls work with a keyboard (WCAG 2.1.1).
"use strict";

// Material opens its menus with labels of hidden checkboxes, which Tab skips.
const NAMES = { __drawer: "Menu", __search: "Search" };
for (const label of document.querySelectorAll("label.md-header__button[for=__drawer], " +
    "label.md-header__button[for=__search], label.md-nav__link, .md-nav .md-nav label.md-nav__title")) {
    const checkbox = label.control;
    // A label may not have a role, so a child of the label is the button.
    const button = document.createElement("span");
    button.append(...label.childNodes);
    label.append(button);
    label.removeAttribute("tabindex"); // set by Material 9
    Object.assign(button, { className: "toggle", tabIndex: 0 });
    button.setAttribute("role", "button");
    if (label.matches(".md-header__button")) button.setAttribute("aria-label", NAMES[checkbox.id]);
    const announce = () => button.setAttribute("aria-expanded", checkbox.checked);
    checkbox.addEventListener("change", announce);
    announce();
    button.addEventListener("keydown", (key) => {
        if (key.key !== "Enter" && key.key !== " ") return;
        key.preventDefault();
        key.stopPropagation();
        checkbox.click();
    });
}

// In the drawer, an open submenu covers its parent, and would hide the focus.
const drawer = document.getElementById("__drawer");
const menu = document.querySelector(".md-nav--primary");
menu.addEventListener("focusin", ({ target }) => {
    if (!drawer.checked) return;
    for (const checkbox of menu.querySelectorAll(".md-nav__toggle:checked"))
        if (!checkbox.parentNode.contains(target)) checkbox.click();
});

// The open drawer covers the page, so it takes the keyboard's focus, and closes when that leaves.
const menuButton = document.querySelector("[for=__drawer] .toggle");
menuButton.addEventListener("keydown", () => {
    if (drawer.checked) menu.querySelector("a").focus();
});
document.addEventListener("focusin", ({ target }) => {
    if (drawer.checked && !menu.contains(target)) drawer.click();
});

document.addEventListener("keydown", (key) => {
    if (key.key === "Escape" && drawer.checked) {
        drawer.click();
        menuButton.focus();
    }
    // Material's shortcuts are single letters that cannot be turned off (WCAG 2.1.4).
    if (key.key.length === 1 && !document.getElementById("__search").checked) key.stopPropagation();
});

// A box that scrolls needs the focus, so that the arrow keys can scroll it.
function makeScrollable() {
    for (const box of document.querySelectorAll("pre, .md-typeset__scrollwrap")) {
        if (box.scrollWidth > box.clientWidth) box.tabIndex = 0;
        else box.removeAttribute("tabindex");
    }
}
addEventListener("load", makeScrollable);
addEventListener("resize", makeScrollable);
document.addEventListener("toggle", makeScrollable, true);
document.querySelector(".md-search__scrollwrap").tabIndex = 0;
document.querySelector(".md-search").setAttribute("aria-label", "Search");
