// The last lines of the logs of all live nodes.
import {moment} from "../format.js";
import {choice} from "../parts/controls.js";
import {listing} from "../parts/listing.js";
import {aside, badge} from "../parts/widgets.js";

const tones = {warning: "warn", error: "bad", critical: "bad"};

const columns = [
  {title: "time", key: "time", format: moment},
  {title: "node", key: "node"},
  {title: "level", key: "level", cell: event => badge(tones[event.level] ?? "soft", event.level)},
  {title: "event", key: "message", cell: event => [event.message, aside(event.details)], style: "long rest"},
];

export function events() {
  return [
    listing({
      title: "Recent events", name: "events", values: ({only}) => ({only}), sort: "-time", search: "Search events", seconds: 5, columns,
      controls: [choice("only", "Level", [["", "All"], ["notices", "From notices up"], ["warnings", "From warnings up"]])],
      none: "No live node has logged such an event since its start.",
    }),
  ];
}
