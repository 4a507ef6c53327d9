// The last lines of the logs of all live nodes.
import {make} from "../dom.js";
import {moment} from "../format.js";
import {choice} from "../parts/controls.js";
import {listing} from "../parts/listing.js";
import {aside, badge} from "../parts/widgets.js";

const tones = {warning: "warn", error: "bad", critical: "bad"};

function description({node, message, details}) {
  return [message, aside(make("span", "narrow-only", `on node ${node} `), details)];
}

const columns = [
  {title: "time", key: "time", format: moment},
  {title: "node", key: "node", style: "minor"},
  {title: "level", key: "level", cell: event => badge(tones[event.level] ?? "soft", event.level)},
  {title: "event", key: "message", cell: description, style: "long rest"},
];

export function events() {
  return [
    listing({
      title: "Recent events", name: "events", values: ({only}) => ({only}), sort: "-time", search: "Search events", seconds: 5, columns,
      controls: [choice("only", "Level", [["", "All"], ["notices", "Without info"], ["warnings", "Warnings and errors"]])],
      none: "No live node has logged such an event since its start.",
    }),
  ];
}
