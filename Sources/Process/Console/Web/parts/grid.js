// Rows as a table.
import {make} from "../dom.js";
import {unknown} from "../format.js";
import {changed} from "../route.js";

/**
 * A column has a `title`, and a `key` into its rows or a function `cell(row)`; `format` turns the key's value into text.
 * Its `style` has classes: "number", "long" for text that may wrap, and "minor" for what a narrow screen leaves out.
 * With `sorting`, as "-calls", the titles of columns with keys are links that sort.
 */
export function grid(columns, rows, sorting) {
  const head = make("tr", "", columns.map(column => heading(column, sorting)));
  const body = rows.map(row => make("tr", "", columns.map(column => cellOf(column, row))));
  return make("div", "scroll", make("table", "", make("thead", "", head), make("tbody", "", body)));
}

function cellOf({title, key, cell, format, style}, row) {
  return make("td", {class: style, "data-title": title}, (cell ? cell(row) : format ? format(row[key]) : row[key]) ?? unknown);
}

function heading({title, key, style = "", hint}, sorting) {
  const attributes = {scope: "col", class: style, title: hint};
  if (sorting === undefined || !key) return make("th", attributes, title);
  const order = sorting === key ? "ascending" : sorting === `-${key}` ? "descending" : null;
  // The largest number is wanted first.
  const isDescendingNext = order ? order === "ascending" : style.includes("number");
  const address = changed({sort: isDescendingNext ? `-${key}` : key, page: null});
  return make("th", {...attributes, "aria-sort": order}, make("a", {href: address}, title));
}
