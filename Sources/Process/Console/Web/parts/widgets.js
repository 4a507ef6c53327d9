// Small elements that several pages show.
import {make} from "../dom.js";
import {qualified} from "../format.js";
import {to} from "../route.js";

/** A tone is "good", "warn", "bad" or "soft". */
export function note(tone, ...children) {
  return make("div", `note ${tone}`, children);
}

export function badge(tone, text, title) {
  return make("span", {class: `badge ${tone}`, title}, text);
}

export function empty(text) {
  return make("div", "card soft", text);
}

export function link(address, ...children) {
  return make("a", {href: address}, children);
}

/** A second line in a cell. */
export function aside(...children) {
  return make("small", "", children);
}

/** Turns to the colour of a warning from the share `alarming` on. */
export function bar(value, max, alarming = Infinity) {
  if (value === null || !max) return null;
  return make("progress", {value: value / max, class: value / max >= alarming ? "warn" : "", "aria-hidden": "true"});
}

/** The first lines of a statement. */
export function excerpt(query) {
  return make("code", {class: "clipped", title: query}, query);
}

export function tableLink(row) {
  return link(to("table", {id: row.table_id}), qualified(`${row.schema_name}.${row.table_name}`));
}

/** Shows each name of an object over its value. */
export function facts(values) {
  return make("dl", "card facts", Object.entries(values).map(([name, value]) =>
    make("div", "", make("dt", "", name), make("dd", "", value))));
}
