// All statements that the live nodes have counted.
import {statementColumns} from "../parts/columns.js";
import {listing} from "../parts/listing.js";

export function statements() {
  return [
    listing({
      title: "Statements", name: "statements", sort: "-total_seconds", search: "Search text, role or database", seconds: 10,
      columns: statementColumns, none: "No statement has run yet.",
    }),
  ];
}
