// The machines, and the delays between them.
import {make} from "../dom.js";
import {count, duration, latency, offset, percent, size, unknown} from "../format.js";
import {grid} from "../parts/grid.js";
import {alarmingShare, hasSlowDisk, usedDiskBytes} from "../parts/health.js";
import {listing} from "../parts/listing.js";
import {panel} from "../parts/panel.js";
import {aside, badge, bar, empty, link} from "../parts/widgets.js";
import {to} from "../route.js";
import {list} from "../server.js";

function name(node) {
  const silence = node.silent_seconds > 0 ? `silent for ${duration(node.silent_seconds)}` : "silent";
  return [
    link(to("charts", {node: node.node}), `node ${node.node}`), " ",
    !node.is_live && badge("bad", silence), node.is_leaving && badge("warn", "leaving"), hasSlowDisk(node) && badge("warn", "slow disk"),
    aside(`${node.cloud} · ${node.region} · ${node.zone}`),
  ];
}

/** A silent node has no figures, and neither has one of an earlier release. */
const measured = cell => node => node.release === null ? null : cell(node);

function syncs(node) {
  if (node.sync_mean_seconds === null) return [unknown, aside(hasSlowDisk(node) ? "stalled" : "no writes")];
  return [make("span", hasSlowDisk(node) ? "warn" : "", latency(node.sync_mean_seconds)), aside(`99th ${latency(node.sync_p99_seconds)}`)];
}

function usage(text, used, all, format) {
  return [text, bar(used, all, alarmingShare), aside(`of ${format(all)}`)];
}

const processor = ({cpu_cores_used: used, cores}) => usage(percent(used / cores), used, cores, all => count(all, "core"));
const memory = node => usage(size(node.memory_bytes), node.memory_bytes, node.memory_total_bytes, size);
const disk = node => [
  usage(`${size(node.disk_free_bytes)} free`, usedDiskBytes(node), node.disk_total_bytes, size), aside(`stores ${size(node.store_bytes)}`),
];

const columns = [
  {title: "node", key: "node", cell: name},
  {title: "sync time", key: "sync_mean_seconds", cell: measured(syncs), style: "number", hint: "Of the log, in the last minute"},
  {title: "CPU", key: "cpu_cores_used", cell: measured(processor), style: "number", hint: "In the last minute"},
  {title: "memory", key: "memory_bytes", cell: measured(memory), style: "number"},
  {title: "disk", key: "disk_free_bytes", cell: measured(disk), style: "number"},
  {title: "clock offset", key: "clock_offset_seconds", format: offset, style: "number", hint: "From the median of all clocks"},
  {title: "connections", key: "connections", style: "number"},
  {title: "version", key: "release", cell: measured(node => [node.release, aside(`up ${duration(Date.now() / 1000 - node.start)}`)])},
  {title: "addresses", key: "sql_address", cell: node =>
    [`SQL ${node.sql_address}`, aside(`nodes ${node.rpc_address}`), aside(`HTTP ${node.http_address}`)]},
];

function delays([{rows: all}, {rows: links}]) {
  if (all.length < 2) return empty("The cluster has one node.");
  const byEnds = new Map(links.map(found => [`${found.node} ${found.peer}`, found]));
  function delay(from, peer) {
    const found = byEnds.get(`${from.node} ${peer.node}`);
    if (from === peer) return make("span", "soft", "·");
    return found && (found.is_connected ? latency(found.round_trip_seconds) : make("span", "bad", "no link"));
  }
  return grid([
    {title: "round trip from", cell: node => [`node ${node.node} `, make("span", "soft minor", node.zone)]},
    ...all.map(peer => ({title: `to node\u00a0${peer.node}`, cell: from => delay(from, peer), style: "number"})),
  ], all);
}

export function nodes() {
  return [
    listing({title: "Nodes", style: "stacked", name: "nodes", sort: "node", columns, none: "This node has not joined a cluster yet."}),
    panel({title: "Delays between nodes", load: () => Promise.all([list("nodes"), list("links")]), show: delays}),
  ];
}
