// One table: its figures, its indexes and partitions, and its tablets.
import {make} from "../dom.js";
import {figure, size, whole} from "../format.js";
import {range, tabletColumns} from "../parts/columns.js";
import {grid} from "../parts/grid.js";
import {listing} from "../parts/listing.js";
import {panel} from "../parts/panel.js";
import {aside, badge, facts, link, tableLink} from "../parts/widgets.js";
import {to} from "../route.js";
import {list, ServerError} from "../server.js";

const partsMax = 100;

async function load({id}) {
  const {rows, total} = await list("table", {table: id, limit: partsMax + 1});
  const own = rows.find(row => String(row.table_id) === id);
  if (!own) throw new ServerError("There is no such table, or this role may not connect to its database.");
  return {own, parts: rows.filter(row => row !== own), partCount: total - 1};
}

const partColumns = [
  {title: "index or partition", cell: row => [tableLink(row), aside(row.kind)], style: "long widest"},
  {title: "size", key: "size_bytes", format: size, style: "number"},
  {title: "tablets", cell: row => whole(row.tablet_ids.length), style: "number"},
  {title: "placement", cell: row => [row.tablespace_name, aside(`on nodes ${row.nodes}`)], style: "long minor"},
];

function show({own, parts, partCount}) {
  const isCounted = own.part_of === null;
  return [
    make("div", "heading", make("h2", "", `${own.schema_name}.${own.table_name} `, badge("soft", own.kind)),
      !isCounted && link(to("table", {id: own.part_of}), "Its table")),
    facts({
      database: link(to("tables", {database: own.database}), own.database),
      size: size(own.size_bytes),
      ...isCounted && {indexes: size(own.index_bytes)},
      "rows at ANALYZE": whole(own.estimated_rows),
      ...isCounted && {"scans/s": figure(own.scans_per_second ?? 0), "writes/s": figure(own.rows_written_per_second ?? 0)},
      ...isCounted && {statements: link(to("statements", {search: own.table_name}), "that name it")},
      tablespace: own.tablespace_name,
      "on nodes": own.nodes,
    }),
    own.shares_tablet && make("p", "soft", "It shares its tablet with ", link(to("tables", {tablet: own.tablet_ids[0]}), "other tables"),
      ". The size and the requests of a tablet are those of all."),
    parts.length > 0 && make("div", "panel", grid(partColumns, parts)),
    partCount > parts.length && make("p", "soft", `and ${whole(partCount - parts.length)} more`),
  ];
}

export function table() {
  return [
    panel({seconds: 5, load, show}),
    listing({
      title: "Tablets", name: "table-tablets", sort: "-requests_per_second", seconds: 5, none: "It has no tablet.",
      // Only a session in the table's database has the rights that decide on the bounds.
      values: async choices => ({table: choices.id, in: (await load(choices)).own.database}),
      columns: [
        {title: "range", key: "table_name", cell: row => [row.table_name, aside(range(row))], style: "long"},
        {title: "tablet", key: "tablet_id", cell: row => [row.tablet_id, row.is_splitting && aside("splitting")], style: "number"},
        ...tabletColumns,
      ],
    }),
  ];
}
