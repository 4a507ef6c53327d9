// Panels of /cluster: where the replicas are, what they survive, and which of them move.
import {make} from "../dom.js";
import {count, duration, qualified, size, whole} from "../format.js";
import {to} from "../route.js";
import {cluster} from "../server.js";
import {grid} from "./grid.js";
import {panel} from "./panel.js";
import {badge, bar, empty, link} from "./widgets.js";

const roles = {leader: "leads a tablet", follower: "follows", reader: "only reads", joining: "copies the data"};

function node({id, state, silentSeconds, leaders, replicas, bytes, tablets}) {
  const silence = `, silent${silentSeconds > 0 ? ` for ${duration(silentSeconds)}` : ""}`;
  return make("div", `node ${state}`,
    link(to("nodes"), `node ${id}`), {live: "", leaving: ", being emptied", silent: silence}[state],
    make("div", "soft", `${count(leaders, "leader")}, ${count(replicas, "replica")}, ${size(bytes)}`),
    make("div", "replicas", tablets.map(({tablet, tablespace, role}) =>
      make("i", {class: role, title: `tablet ${tablet} of ${tablespace}: ${role}`}))));
}

function region({cloud, name, zones}) {
  return make("section", "card", make("h3", "", `${cloud} · ${name}`),
    make("div", "zones", zones.map(zone => make("div", "zone", make("div", "soft", zone.name), zone.nodes.map(node)))));
}

export function nodeMap() {
  return panel({
    title: "Nodes", seconds: 2, load: cluster,
    show: ({regions}) => [
      make("div", "regions", regions.map(region)),
      make("p", "key soft", Object.entries(roles).map(([role, meaning]) => [make("span", "", make("i", role), " ", meaning), " "])),
    ],
  });
}

function survival({survives, survivesWhenWhole}) {
  return ["node", "zone", "region", "cloud"].map(domain => {
    if (survives.includes(domain)) return badge("good", `✓ ${domain}`, `survives the loss of any one ${domain}`);
    if (survivesWhenWhole.includes(domain)) return badge("warn", `! ${domain}`, "will survive it again when all nodes answer");
    return badge("soft", `– ${domain}`, `does not survive the loss of a ${domain}`);
  });
}

export function tablespaces() {
  const columns = [
    {title: "tablespace", key: "name"},
    {title: "rule", key: "rule", style: "long minor"},
    {title: "survives the loss of any one", cell: survival, style: "long"},
    {title: "tables", key: "tables", format: whole, style: "number minor"},
    {title: "tablets", key: "tablets", format: whole, style: "number minor"},
    {title: "size", key: "bytes", format: size, style: "number"},
  ];
  return panel({title: "Tablespaces", seconds: 2, load: cluster, show: state => grid(columns, state.tablespaces)});
}

function progress({state, copiedBytes, bytes, secondsLeft}) {
  if (state === "waiting") return "waits for its turn";
  const share = copiedBytes ? ` ${Math.floor(100 * copiedBytes / bytes)} %` : "";
  return [`copying${share}${secondsLeft === undefined ? "" : `, ${duration(secondsLeft)} left`}`, bar(copiedBytes ?? 0, bytes)];
}

/** The running moves come first. */
export function moves(shownMax) {
  const columns = [
    {title: "tablet", key: "tablet"},
    {title: "of", cell: move => move.table ? qualified(move.table) : "(shared)", style: "long"},
    {title: "from", cell: move => move.from.map(id => `node ${id}`).join(", ") || null, style: "minor"},
    {title: "to", cell: move => `node ${move.to}`},
    {title: "size", key: "bytes", format: size, style: "number minor"},
    {title: "state", cell: progress},
  ];
  return panel({
    title: "Moves", seconds: 2, load: cluster,
    show(state) {
      if (!state.moves.length) return empty("Every replica is where it should be, or where it has to stay.");
      const all = ["copying", "waiting"].flatMap(wanted => state.moves.filter(move => move.state === wanted));
      const rest = all.length - shownMax;
      return [grid(columns, all.slice(0, shownMax)), rest > 0 && make("p", "soft", `and ${whole(rest)} more`)];
    },
  });
}
