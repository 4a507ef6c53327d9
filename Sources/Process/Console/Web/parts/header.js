// The lines above every page: the size of the cluster, its alarms, and whether this node still answers.
import {make, update} from "../dom.js";
import {count, moment, size} from "../format.js";
import {poll} from "../poll.js";
import {to} from "../route.js";
import {cluster} from "../server.js";
import {link, note} from "./widgets.js";

const element = id => document.getElementById(id);

function show(state) {
  const nodes = state.regions.flatMap(region => region.zones).flatMap(zone => zone.nodes);
  // Only the leaders of tablets tell sizes.
  const bytes = state.bytes > 0 && size(state.bytes);
  const parts = [count(nodes.length, "node"), count(state.tables, "table"), count(state.tablets, "tablet"), bytes, state.backup];
  update(element("summary"), parts.filter(Boolean).join(" · "));
  update(element("alarms"), [
    state.alarms.map(alarm => note(alarm.level === "critical" ? "bad" : "warn", alarm.text)),
    state.alarms.length > 1 && make("p", "", link(to(""), count(state.alarms.length - 1, "more alarm"))),
  ]);
}

export function watchCluster() {
  let heard = null;
  poll(async () => {
    try {
      const state = await cluster();
      heard = Date.now() / 1000;
      show(state);
      update(element("age"), `as node ${state.node} sees it, ${moment(heard)}`);
    } catch (error) {
      update(element("alarms"), note("bad", error.message, heard && `; the last answer came at ${moment(heard)}`));
    }
  }, 2);
}
