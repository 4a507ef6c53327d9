// Work under way: index builds, copies, backups, moves, and the streams of changes.
import {count, duration, size, whole} from "../format.js";
import {grid} from "../parts/grid.js";
import {shortList} from "../parts/listing.js";
import {panel} from "../parts/panel.js";
import {moves} from "../parts/placement.js";
import {aside, badge, bar, empty} from "../parts/widgets.js";
import {list} from "../server.js";

function progress({done, total, unit}) {
  if (done === null) return null;
  const [format, suffix] = unit === "bytes" ? [size, ""] : [whole, ` ${unit}`];
  return [format(done) + (total === null ? "" : ` of ${format(total)}`) + suffix, bar(done, total)];
}

const jobColumns = [
  {title: "job", cell: job => [job.kind, aside(job.phase)], style: "long"},
  {title: "table", cell: job => job.table_name && [job.table_name, aside(job.database)], style: "long"},
  {title: "runs on", cell: job => [`node ${job.node}`, job.pid && aside(`session ${job.pid}`)], style: "minor"},
  {title: "for", key: "seconds", format: duration, style: "number minor"},
  {title: "done", cell: progress, style: "number"},
];

function scheduleState({state, failures, error, node}) {
  if (state === "off" || state === "paused") return badge("soft", state);
  if (error) return [badge("bad", `failed ${whole(failures)} in a row`), aside(error)];
  return [badge("good", state), aside(`on node ${node}`)];
}

/** A run begins up to a few seconds after its due time. */
const lateSecondsMin = 5;

function backlog({backlog_rows: rows, late_seconds: late}) {
  const behind = late >= lateSecondsMin && `due for ${duration(late)}`;
  if (!rows) return behind || null;
  return [count(rows, "row"), behind && aside(behind)];
}

const scheduleColumns = [
  {title: "job or table", cell: row => [row.name, aside(`${row.kind} in ${row.database}`)], style: "long"},
  {title: "schedule", key: "schedule", style: "minor"},
  {title: "state", cell: scheduleState, style: "long"},
  {title: "last run", cell: row => row.last_run && `${duration(row.last_seconds)} ago`, style: "number"},
  {title: "backlog", cell: backlog, style: "number", hint: "Expired rows that are left, and the age of the oldest open due time"},
  {title: "next in", cell: row => row.next_run && duration(row.seconds), style: "number"},
  {title: "rows deleted", key: "deleted_rows", format: whole, style: "number minor", hint: "By this node, since it started"},
];

function slotState({loss, pid}) {
  if (loss) return [badge("bad", "invalid"), aside(loss)];
  return pid ? [badge("good", "streaming"), aside(`session ${pid}`)] : badge("warn", "no consumer");
}

const slotColumns = [
  {title: "slot", cell: slot => [slot.slot_name, aside(`in ${slot.database}`)], style: "long"},
  {title: "plugin", key: "plugin", style: "minor"},
  {title: "state", cell: slotState, style: "long"},
  {title: "behind by", key: "lag_seconds", format: duration, style: "number", hint: "Since the position that its consumer has confirmed"},
];

function subscriptionState({error, is_enabled: isEnabled, node}) {
  if (error) return [badge("bad", "failing"), aside(error)];
  if (!isEnabled) return badge("soft", "disabled");
  return node ? [badge("good", "running"), aside(`on node ${node}`)] : badge("warn", "not running");
}

const subscriptionColumns = [
  {title: "subscription", cell: row => [row.name, aside(`in ${row.database}`)], style: "long"},
  {title: "state", cell: subscriptionState, style: "long"},
  {title: "tables ready", cell: row => `${whole(row.tables_ready)} of ${whole(row.tables)}`, style: "number"},
  {title: "changes", key: "applied_changes", format: whole, style: "number minor"},
];

/** By SQLSTATE. */
const obstacles = {
  "42501": "Only superusers may read sys.subscriptions.",
  "57P03": "Subscriptions cannot be read while the catalog has no leader.",
};

function subscriptions() {
  return panel({
    title: "Subscriptions", seconds: 10,
    load: () => list("subscriptions").catch(error => obstacles[error.code] ?? Promise.reject(error)),
    show(found) {
      if (typeof found === "string") return empty(found);
      return found.rows.length ? grid(subscriptionColumns, found.rows) : empty("There is no subscription.");
    },
  });
}

export function work() {
  return [
    shortList({title: "Jobs", name: "jobs", seconds: 2, columns: jobColumns, none: "No index build, copy, backup or restore is running."}),
    moves(100),
    shortList({title: "Schedules", name: "schedules", seconds: 5, columns: scheduleColumns,
      none: "There is no scheduled job, and no rows expire."}),
    shortList({title: "Replication slots", name: "slots", seconds: 5, columns: slotColumns, none: "There is no replication slot."}),
    subscriptions(),
  ];
}
