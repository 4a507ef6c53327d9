// Who blocks whom: a tree under each session that makes others wait.
import {make} from "../dom.js";
import {count, duration} from "../format.js";
import {list} from "../server.js";
import {panel} from "./panel.js";
import {badge, empty, excerpt} from "./widgets.js";

/** A longer queue goes on without further indentation. */
const depthMax = 5;
const phrases = {
  "lock": "waits for a lock", "advisory lock": "waits for an advisory lock", "schema change": "waits to make a schema change",
};

function describe(session) {
  const {pid, application_name: application, waits_for: wait, wait_table: table, blocked_by: blockers} = session;
  const doing = wait
    ? [phrases[wait], table && [" on ", make("bdi", "", table)],
      blockers.length > 0 && `, behind ${blockers.join(", ")}`, `; running for ${duration(session.state_seconds)}`]
    : `${session.state} for ${duration(session.state_seconds)}`;
  return [
    make("div", "", make("b", "", `session ${pid} `), session.blocks > 0 && badge("bad", `blocks ${session.blocks}`), doing),
    make("div", "soft", [session.role_name, session.database, application, session.client_address].filter(Boolean)
      .map(name => [make("bdi", "", name), " · "]), `node ${session.node}`),
    excerpt(session.query),
  ];
}

function show({rows, total}) {
  if (!rows.length) return empty("No session waits for a lock.");
  // Each session appears once, also in a deadlock that is not broken yet.
  const left = new Set(rows);
  function waiters(blocker, depth) {
    const direct = rows.filter(session => session.blocked_by.includes(blocker.pid) && left.delete(session));
    return direct.map(session => {
      const behind = waiters(session, depth + 1);
      if (depth >= depthMax || !behind.length) return [make("li", "", describe(session)), behind];
      return make("li", "", describe(session), make("ul", "", behind));
    });
  }
  const trees = [...rows.filter(session => !session.blocked_by.length), ...rows].map(root => left.delete(root) &&
    make("li", "card", describe(root), make("ul", "", waiters(root, 1)),
      root.blocks > 0 && make("p", "soft", "To end it: ", make("code", "", `SELECT pg_terminate_backend(${root.pid});`))));
  return [make("ul", "waits", trees), total > rows.length && make("p", "soft", `and ${count(total - rows.length, "more session")}`)];
}

export function waits() {
  return panel({title: "Who blocks whom", seconds: 2, isSteady: true, load: () => list("sessions", {only: "locks", limit: 100}), show});
}
