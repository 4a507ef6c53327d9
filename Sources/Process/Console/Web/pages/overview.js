// The first page: what is wrong, what survives, and what is busy.
import {make} from "../dom.js";
import {loadColumns, statementColumns} from "../parts/columns.js";
import {more} from "../parts/controls.js";
import {findings} from "../parts/findings.js";
import {history, ranges, statementCharts, trimmed} from "../parts/history.js";
import {shortList} from "../parts/listing.js";
import {panel} from "../parts/panel.js";
import {moves, nodeMap, tablespaces} from "../parts/placement.js";
import {tableLink} from "../parts/widgets.js";
import {to} from "../route.js";

export function overview() {
  return [
    findings(),
    nodeMap(),
    panel({
      title: "Recent activity", controls: [more(to("charts"), "All charts")], seconds: 10,
      load: () => history(ranges.get(""), false),
      show: data => make("div", "charts", statementCharts(trimmed(data), null)),
    }),
    shortList({
      title: "Hottest tables", controls: [more(to("tables"), "All tables")], seconds: 5,
      name: "hot-tables", limit: 5,
      columns: [{title: "table", cell: tableLink, style: "long widest"}, {title: "database", key: "database"}, ...loadColumns],
      none: "No statement has used a table in the last minute.",
    }),
    shortList({
      title: "Costliest statements", controls: [more(to("statements"), "All statements")], seconds: 10,
      name: "statements", limit: 5, columns: statementColumns, none: "No statement has run yet.",
    }),
    tablespaces(),
    moves(10),
  ];
}
