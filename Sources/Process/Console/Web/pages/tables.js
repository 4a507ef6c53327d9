// The databases, their tables, and the hottest key ranges.
import {make} from "../dom.js";
import {count, figure, size, whole} from "../format.js";
import {loadColumns, range, tabletColumns} from "../parts/columns.js";
import {filter} from "../parts/controls.js";
import {grid} from "../parts/grid.js";
import {listing, shortList} from "../parts/listing.js";
import {panel} from "../parts/panel.js";
import {aside, badge, link, tableLink} from "../parts/widgets.js";
import {changed} from "../route.js";
import {list} from "../server.js";

const databasesMax = 5;

function name({database, may_connect: mayConnect}) {
  return mayConnect ? link(changed({database, page: null}), database) : [database, " ", badge("soft", "no access", "No CONNECT privilege")];
}

function databases({rows, total}) {
  const columns = [
    {title: "database", cell: name, style: "long widest"},
    {title: "tables", key: "tables", format: whole, style: "number"},
    {title: "tablets", key: "tablets", format: whole, style: "number"},
    {title: "size", key: "size_bytes", format: size, style: "number"},
  ];
  const rest = rows.slice(databasesMax);
  return [
    grid(columns, rows.slice(0, databasesMax)),
    rest.length > 0 && make("details", "", make("summary", "", count(total - databasesMax, "smaller database")), grid(columns, rest)),
  ];
}

const columns = [
  {title: "table", key: "table_name", cell: row => [tableLink(row), row.kind !== "table" && [" ", badge("soft", row.kind)]], style: "long"},
  {title: "database", key: "database", style: "minor"},
  {title: "load", key: "load", cell: row => figure(row.load ?? 0), style: "number", hint: "Scans and written rows a second"},
  ...loadColumns.map(column => ({...column, style: "number minor"})),
  {title: "size", key: "size_bytes", format: size, style: "number"},
  {title: "indexes", key: "index_bytes", format: size, style: "number minor"},
  {title: "rows", key: "estimated_rows", format: whole, style: "number minor", hint: "As of the last ANALYZE"},
  {title: "tablets", key: "tablets", cell: row => row.shares_tablet ? "shared" : whole(row.tablets), style: "number minor"},
  {title: "tablespace", key: "tablespace_name", style: "minor"},
  {title: "on nodes", key: "nodes", style: "minor"},
];

function contents(tablet) {
  if (tablet.relations === 1) return [tableLink(tablet), aside(range(tablet))];
  return tablet.relations && link(changed({tablet: tablet.tablet_id, page: null}), `${whole(tablet.relations)} tables and indexes`);
}

export function tables() {
  return [
    panel({title: "Databases", seconds: 15, isSteady: true, load: () => list("databases", {sort: "-size_bytes"}), show: databases}),
    shortList({
      title: "Hottest ranges", name: "hot-tablets", limit: 5, seconds: 10,
      columns: [{title: "range", cell: contents, style: "long"}, {title: "tablet", key: "tablet_id", style: "minor"}, ...tabletColumns],
      none: "No tablet is busy. A leader measures its requests every 30 seconds.",
    }),
    listing({
      title: "Tables", name: "tables", values: ({database, tablet}) => ({database, tablet}), sort: "-load", seconds: 5, columns,
      controls: [filter("database"), filter("tablet")], search: "Search tables", none: "There are no tables.",
    }),
  ];
}
