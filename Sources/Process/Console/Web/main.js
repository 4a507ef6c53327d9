// Shows the page that the address names. A page is a function that returns panels.
import {make} from "./dom.js";
import {charts} from "./pages/charts.js";
import {events} from "./pages/events.js";
import {nodes} from "./pages/nodes.js";
import {overview} from "./pages/overview.js";
import {sessions} from "./pages/sessions.js";
import {statement} from "./pages/statement.js";
import {statements} from "./pages/statements.js";
import {table} from "./pages/table.js";
import {tables} from "./pages/tables.js";
import {work} from "./pages/work.js";
import {watchCluster} from "./parts/header.js";
import {togglePause} from "./poll.js";
import {current, to} from "./route.js";

const pages = new Map(Object.entries({"": overview, nodes, tables, table, statements, statement, sessions, work, charts, events}));
/** The tabs of the pages that have none of their own. */
const tabs = new Map([["table", "tables"], ["statement", "statements"]]);

const main = document.querySelector("main");
let shown = {page: null, panels: []};

function open(page) {
  for (const panel of shown.panels) panel.stop();
  const panels = pages.get(page)?.() ?? [];
  main.replaceChildren(...panels.map(panel => panel.element));
  if (!panels.length) main.append(make("p", "note", "The console has no such page."));
  document.body.dataset.page = page;
  document.title = "Apus";
  for (const link of document.querySelectorAll("nav a")) {
    const isCurrent = link.hash === to(tabs.get(page) ?? page);
    link.ariaCurrent = isCurrent ? "page" : null;
    if (isCurrent) document.title = `${link.textContent} · Apus`;
  }
  if (shown.page !== null) {
    window.scrollTo(0, 0);
    main.focus({preventScroll: true});
  }
  shown = {page, panels};
}

function follow() {
  const {page, choices} = current();
  if (page !== shown.page) open(page);
  for (const panel of shown.panels) panel.follow(choices);
}

window.addEventListener("hashchange", follow);
document.getElementById("skip").addEventListener("click", () => main.focus());
document.getElementById("pause").addEventListener("click", event => {
  event.target.textContent = togglePause() ? "Resume" : "Pause";
});
document.addEventListener("keydown", event => {
  const field = main.querySelector("input");
  if (event.key !== "/" || !field || event.target instanceof HTMLInputElement) return;
  event.preventDefault();
  field.select();
  field.focus();
});
watchCluster();
follow();
