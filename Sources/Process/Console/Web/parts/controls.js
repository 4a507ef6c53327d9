// Controls in the heading of a panel. Each changes one choice in the address, and goes back to the first page of rows.
import {make, update} from "../dom.js";
import {changed} from "../route.js";

const typingPauseMilliseconds = 250;

export function field(name, label) {
  const element = make("input", {type: "search", placeholder: label, "aria-label": label, spellcheck: "false"});
  let timer;
  element.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      timer = null;
      if (element.isConnected) location.replace(changed({[name]: element.value.trim(), page: null}));
    }, typingPauseMilliseconds);
  });
  return {
    element,
    follow(choices) {
      const wanted = choices[name] ?? "";
      if (!timer && element.value.trim() !== wanted) element.value = wanted;
    },
  };
}

/** Links for the pairs of a value and its label. The value "" is the default. */
export function choiceLinks(name, options, choices) {
  return options.map(([value, label]) => make("a", {
    href: changed({[name]: value, page: null}),
    "aria-current": String(value) === (choices[name] ?? "") ? "true" : null,
  }, label));
}

export function choice(name, label, options) {
  const element = make("div", {class: "choice", role: "group", "aria-label": label});
  return {element, follow: choices => update(element, choiceLinks(name, options, choices))};
}

/** Shows a choice that a link has made, and takes it back. */
export function filter(name) {
  const element = make("div", "choice");
  const chip = value => make("a", {href: changed({[name]: null, page: null}), "aria-current": "true"},
    `${name} ${value} ×`);
  return {element, follow: choices => update(element, choices[name] ? chip(choices[name]) : [])};
}

export function more(address, label) {
  return {element: make("a", {href: address}, label), follow() {}};
}
