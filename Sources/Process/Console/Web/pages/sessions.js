// The sessions of all live nodes.
import {duration, whole} from "../format.js";
import {choice} from "../parts/controls.js";
import {listing, shortList} from "../parts/listing.js";
import {waits} from "../parts/waits.js";
import {aside, badge, excerpt} from "../parts/widgets.js";

function state(session) {
  return [
    session.state, aside(`for ${duration(session.state_seconds)}`),
    session.waits_for && badge("warn", `waits: ${session.waits_for}`), session.blocks > 0 && badge("bad", `blocks ${session.blocks}`),
  ];
}

const columns = [
  {title: "session", key: "pid", cell: session => [session.pid, aside(`node ${session.node}`)]},
  {title: "role", key: "role_name", cell: session => [session.role_name, aside(`in ${session.database}`)], style: "minor"},
  {title: "client", key: "application_name", cell: row => [row.application_name, aside(row.client_address)], style: "long minor"},
  {title: "state", key: "state", cell: state, style: "long"},
  {title: "transaction", key: "transaction_seconds", format: duration, style: "number minor", hint: "How long it has been open"},
  {title: "last statement", key: "query", cell: session => excerpt(session.query), style: "long widest"},
];

const queueColumns = [
  {title: "database", key: "database", cell: queue => [queue.database, aside(`${queue.source} on node ${queue.node}`)]},
  {title: "waiting", key: "waiting", format: whole, style: "number", hint: "Statements and requests that have not begun"},
  {title: "for a thread", key: "waiting_for_thread", format: whole, style: "number minor", hint: "Queries that wait for a query thread"},
  {title: "refused", key: "refused", format: whole, style: "number", hint: "Since the node's start"},
];

export function sessions() {
  return [
    waits(),
    listing({
      title: "Sessions", name: "sessions", values: ({only}) => ({only}), search: "Search sessions", columns,
      controls: [choice("only", "Which sessions", [["", "All"], ["busy", "Not idle"]])], none: "There is no such session.",
    }),
    shortList({title: "Queues", name: "queues", seconds: 2, limit: 20, columns: queueColumns, none: "No work waits in a queue."}),
  ];
}
