// One statement: its figures and its plan.
import {make} from "../dom.js";
import {figure, latency, whole} from "../format.js";
import {field} from "../parts/controls.js";
import {panel} from "../parts/panel.js";
import {empty, facts} from "../parts/widgets.js";
import {get, list} from "../server.js";

function figures({rows}, {id, role, database}) {
  const own = rows.find(row => row.query_id === id && row.role_name === role && row.database === database);
  if (!own) return empty("No live node has statistics of this statement.");
  return [
    make("pre", "card", own.query),
    facts({
      role, database, calls: whole(own.calls), total: latency(own.total_seconds), mean: latency(own.mean_seconds),
      longest: latency(own.max_seconds), "rows a call": figure(own.rows / own.calls), "round trips a call": figure(own.mean_round_trips),
    }),
  ];
}

function plan({lines, role, assumptions}) {
  if (!lines.length) return empty("Only queries, INSERT, UPDATE, DELETE and MERGE have plans.");
  return [
    make("pre", "card plan", lines.join("\n")),
    make("p", "soft", "Planned now for the role ", make("bdi", "", role), ", without the values of a call. Nothing was executed.",
      assumptions.length > 0 && ` It assumes that ${assumptions.join(", ")}.`),
  ];
}

function advice({code}) {
  if (code === "42P01") return make("p", "", "If its session had another search_path, enter that above.");
  if (code === "42501") return make("p", "", "A plan needs the privileges that EXPLAIN needs.");
  if (!/^42|^0A/.test(code)) return null;
  return make("p", "", "The statistics keep no constants, and this statement needs them for a plan. Run EXPLAIN with its values.");
}

export function statement() {
  return [
    panel({title: "Statement", seconds: 10, load: ({id}) => list("statements", {id}), show: figures}),
    panel({
      title: "Plan", controls: [field("search_path", "search_path")], seconds: 60,
      load: choices => get("console/data/plan", choices), show: plan, advice,
    }),
  ];
}
