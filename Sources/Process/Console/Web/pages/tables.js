// The databases, their tables, and the hottest key ranges.
import {make} from "../dom.js";
import {count, size, whole} from "../format.js";
import {loadColumns, range, tabletColumns} from "../parts/columns.js";
import {grid} from "../parts/grid.js";
import {listing, shortList} from "../parts/listing.js";
import {panel} from "../parts/panel.js";
import {aside, badge, link, tableLink} from "../parts/widgets.js";
import {changed} from "../route.js";
import {list} from "../server.js";

const databasesMax = 8;

function databases({rows, total}, choices) {
  function name({database, may_connect: mayConnect}) {
    if (!mayConnect) return [database, " ", badge("soft", "no CONNECT privilege")];
    if (database !== choices.database) return link(changed({database, page: null}), database);
    return [link(changed({database: null, page: null}), make("b", "", database), " ", badge("", "only this one ×"))];
  }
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
  {title: "table", key: "table_name", style: "long", cell: row =>
    [tableLink(row), aside(row.kind === "table" ? row.database : `${row.database} · ${row.kind}`)]},
  ...loadColumns,
  {title: "size", key: "size_bytes", format: size, style: "number"},
  {title: "indexes", key: "index_bytes", format: size, style: "number minor"},
  {title: "rows", key: "estimated_rows", format: whole, style: "number minor", hint: "As of the last ANALYZE"},
  {title: "tablets", key: "tablets", cell: row => [whole(row.tablets), row.shares_tablet && aside("shared")], style: "number minor"},
  {title: "placement", key: "tablespace_name", cell: row => [row.tablespace_name, aside(`on nodes ${row.nodes}`)], style: "long minor"},
];

function contents(tablet) {
  if (tablet.relations === 1) return [tableLink(tablet), aside(range(tablet))];
  return tablet.relations ? `${count(tablet.relations, "table")} and indexes` : null;
}

export function tables() {
  return [
    panel({title: "Databases", seconds: 15, load: () => list("databases", {sort: "-size_bytes"}), show: databases}),
    shortList({
      title: "Hottest ranges", name: "hot-tablets", values: () => ({limit: 5}), seconds: 10,
      columns: [{title: "range", cell: contents, style: "long"}, {title: "tablet", key: "tablet_id", style: "minor"}, ...tabletColumns],
      none: "No tablet has had a request a second in its last 30 seconds.",
    }),
    listing({
      title: "Tables", name: "tables", values: ({database}) => ({database}), sort: "-load", search: "Search tables", seconds: 5, columns,
      none: "There are no tables yet.",
    }),
  ];
}
