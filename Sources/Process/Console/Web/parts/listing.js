// A panel with rows that the server searches, sorts and pages. The choices of a page serve one such panel.
import {make} from "../dom.js";
import {whole} from "../format.js";
import {changed} from "../route.js";
import {list} from "../server.js";
import {field} from "./controls.js";
import {grid} from "./grid.js";
import {panel} from "./panel.js";
import {empty} from "./widgets.js";

const pageSize = 50;

/** `name` is the server's listing, `values(choices)` are its arguments, and `search` labels a search field. */
export function listing({name, values, sort, search, controls = [], columns, none, ...rest}) {
  const pageOf = choices => Math.max(1, parseInt(choices.page, 10) || 1);
  return panel({
    ...rest,
    controls: search ? [...controls, field("search", search)] : controls,
    async load(choices) {
      const page = pageOf(choices);
      const paging = {search: choices.search, sort: choices.sort ?? sort, limit: pageSize, offset: (page - 1) * pageSize};
      return list(name, {...await values?.(choices), ...paging});
    },
    show({rows, total, sql}, choices) {
      const page = pageOf(choices);
      if (rows.length) return [grid(columns, rows, choices.sort ?? sort ?? ""), pager(page, total), source(sql)];
      if (page > 1) return empty(["The list has become shorter. ", make("a", {href: changed({page: null})}, "Go to its start")]);
      return empty(choices.search ? `Nothing matches “${choices.search}”.` : none);
    },
  });
}

function pager(page, total) {
  if (total <= pageSize) return null;
  const step = (label, target) => {
    const exists = target >= 1 && (target - 1) * pageSize < total;
    return make("a", {href: changed({page: exists ? target : page}), "aria-disabled": exists ? null : "true"}, label);
  };
  const range = `${whole((page - 1) * pageSize + 1)}–${whole(Math.min(total, page * pageSize))} of ${whole(total)}`;
  return make("div", "pager", make("span", "soft", range), step("Previous", page - 1), step("Next", page + 1));
}

function source(sql) {
  return make("details", "", make("summary", "", "As SQL"), make("pre", "card", sql));
}

/** A panel with the first rows of a listing, in the server's order. */
export function shortList({name, limit, columns, none, ...rest}) {
  return panel({
    ...rest,
    isSteady: true,
    load: () => list(name, {limit}),
    show: ({rows}) => rows.length ? grid(columns, rows) : empty(none),
  });
}
