// What an operator should look at first: sessions that block others, and nodes that are short of something.
import {make} from "../dom.js";
import {count, duration} from "../format.js";
import {to} from "../route.js";
import {cluster, list} from "../server.js";
import {troubles} from "./health.js";
import {panel} from "./panel.js";
import {link, note} from "./widgets.js";

const blockersMax = 3;
/** Shorter waits are the everyday work of locks. */
const blockingSeconds = 1;

function blocker(session) {
  return note("warn", link(to("sessions"), `Session ${session.pid} blocks ${count(session.blocks, "other")}`),
    ": ", make("bdi", "", session.application_name || session.role_name), `, ${session.state} for ${duration(session.state_seconds)}`);
}

function show([state, sessions, nodes]) {
  const blockers = sessions.rows.filter(session => session.blocks > 0 && !session.blocked_by.length
    && (session.transaction_seconds ?? session.state_seconds) >= blockingSeconds);
  const found = [
    ...blockers.slice(0, blockersMax).map(blocker),
    ...nodes.rows.flatMap(node => troubles(node).map(text => note("warn", link(to("nodes"), `Node ${node.node} ${text}`)))),
  ];
  return found.length || state.alarms.length ? found : note("good", "No alarms");
}

export function findings() {
  const load = () => Promise.all([cluster(), list("sessions", {only: "locks", limit: 50}), list("nodes")]);
  return panel({style: "findings", load, show});
}
