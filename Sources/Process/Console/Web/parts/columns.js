// Columns that several pages show.
import {figure, latency, size, whole} from "../format.js";
import {to} from "../route.js";
import {aside, excerpt, link} from "./widgets.js";

export const loadColumns = [
  {title: "scans/s", key: "scans_per_second", cell: row => figure(row.scans_per_second ?? 0), style: "number",
    hint: "Reads of the table or its indexes, by key or whole, in the last minute"},
  {title: "writes/s", key: "rows_written_per_second", cell: row => figure(row.rows_written_per_second ?? 0), style: "number",
    hint: "Rows inserted, updated or deleted in the last minute"},
];

function statement(row) {
  const address = to("statement", {id: row.query_id, role: row.role_name, database: row.database});
  return [link(address, excerpt(row.query)), aside(`${row.role_name} in ${row.database}`)];
}

export const statementColumns = [
  {title: "statement", key: "query", cell: statement, style: "long widest"},
  {title: "calls", key: "calls", format: whole, style: "number"},
  {title: "total", key: "total_seconds", format: latency, style: "number"},
  {title: "mean", key: "mean_seconds", format: latency, style: "number"},
  {title: "longest", key: "max_seconds", format: latency, style: "number minor"},
  {title: "rows", key: "rows", format: whole, style: "number minor"},
  {title: "round trips", key: "mean_round_trips", format: figure, style: "number minor", hint: "How often a call waits for tablets"},
];

/** A bound is missing at the ends of a table, and for a role that may not read its rows. */
export function range({lower_bound: lower, upper_bound: upper}) {
  if (lower === null && upper === null) return null;
  return `${lower ?? "start"} … ${upper ?? "end"}`;
}

export const tabletColumns = [
  {title: "requests/s", key: "requests_per_second", format: whole, style: "number", hint: "Of the whole tablet, in its last 30 seconds"},
  {title: "tablet size", key: "size_bytes", cell: row => size(row.leader === null ? null : row.size_bytes), style: "number minor"},
  {title: "leader", key: "leader", cell: row => row.leader === null ? "none" : `node ${row.leader}`},
  {title: "replicas", cell: row => [row.replicas, aside(row.places)], style: "long minor"},
];
