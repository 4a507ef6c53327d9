// The history of the cluster or of one node, over a range of time.
import {make} from "../dom.js";
import {choice, choiceLinks} from "../parts/controls.js";
import {history, machineCharts, ranges, statementCharts} from "../parts/history.js";
import {panel} from "../parts/panel.js";

function show(data, choices) {
  const nodes = [...new Set(data.rows.map(row => row.node).filter(Boolean))].sort((one, other) => one - other);
  const chosen = Number(choices.node) || null;
  const options = [["", "All nodes"], ...nodes.map(node => [node, `node ${node}`])];
  return [
    make("div", {class: "choice of-charts", role: "group", "aria-label": "Node"}, choiceLinks("node", options, choices)),
    make("div", "charts large", statementCharts(data, chosen), machineCharts(data, chosen ? [chosen] : nodes)),
    make("p", "soft", "Each node keeps its history in memory. A node that is silent is missing here, and a restart begins anew."),
  ];
}

export function charts() {
  return [
    panel({
      title: "Charts", seconds: 10, controls: [choice("range", "Time range", [...ranges].map(([value, {label}]) => [value, label]))],
      load: ({range}) => history(ranges.get(range) ?? ranges.get(""), true), show,
    }),
  ];
}
