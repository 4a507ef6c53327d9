// The charts of sys.activity_history.
import {figure, latency, size} from "../format.js";
import {list} from "../server.js";
import {chart} from "./chart.js";

/** By the choice in the address. A step is one of the lengths that nodes keep. */
export const ranges = new Map([
  ["10m", {label: "10 min", seconds: 600, step: 10}],
  ["", {label: "1 h", seconds: 3600, step: 10}],
  ["6h", {label: "6 h", seconds: 21600, step: 240}],
  ["1d", {label: "1 day", seconds: 86400, step: 240}],
  ["7d", {label: "7 days", seconds: 604800, step: 1800}],
]);

export async function history({seconds, step}, withNodes) {
  const {rows} = await list("history", {seconds, step, with: withNodes ? "nodes" : null});
  const end = rows[0]?.now ?? Date.now() / 1000;
  return {rows, span: {start: end - seconds, end, step}};
}

/** Leaves out the time before the first figure, down to five minutes. */
export function trimmed({rows, span}) {
  const first = Math.min(rows.at(-1)?.start ?? span.end, span.end - 300);
  return {rows, span: {...span, start: Math.max(span.start, first)}};
}

function line(name, rows, node, column) {
  return {name, points: new Map(rows.filter(row => row.node === node && row[column] !== null).map(row => [row.start, row[column]]))};
}

/** Of one node, or with null of all together. */
export function statementCharts({rows, span}, node) {
  return [
    ["Statements a second", figure, {all: "statements_per_second", errors: "errors_per_second"}],
    ["Statement latency", latency, {median: "statement_median_seconds", "99th": "statement_p99_seconds"}],
    ["Commit latency", latency, {median: "commit_median_seconds", "99th": "commit_p99_seconds"}],
    ["Waiting for locks", figure, {transactions: "waiting_for_locks"}],
  ].map(([title, format, columns]) =>
    chart({title, span, format, series: Object.entries(columns).map(([name, column]) => line(name, rows, node, column))}));
}

/** With a line for each of the nodes. */
export function machineCharts({rows, span}, nodes) {
  return [
    ["CPU, in cores", figure, "cpu_cores_used"],
    ["Memory", size, "memory_bytes"],
    ["Sync time", latency, "sync_mean_seconds"],
    ["Free disk space", size, "disk_free_bytes"],
  ].map(([title, format, column]) =>
    chart({title, span, format, series: nodes.map(node => line(`node ${node}:`, rows, node, column))}));
}
