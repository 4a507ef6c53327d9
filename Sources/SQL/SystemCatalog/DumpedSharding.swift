import Binder
import Keys
import Plan
import Schema
import SessionState
import Values

/// How a table and its indexes are sharded, in a form that `pg_dump` passes on and PostgreSQL loads: as the end of the table's
/// comment.
///
/// ```sql
/// COMMENT ON TABLE events IS 'The comment of the user.
/// -- Apus sharding
/// CREATE TABLE events (PRIMARY KEY (device HASH, at DESC)) SPLIT INTO 6 TABLETS;
/// CREATE INDEX events_at_idx ON events (at) SPLIT AT VALUES ((1000), (2000));';
/// ```
///
/// Only `pg_dump` sees that. `COMMENT` takes it off again, and the keys and indexes that follow in the dump go by it.
package struct DumpedSharding {
  private let table: TableDescriptor
  private let catalog: CatalogSnapshot
  /// The bounds of tablets are values of rows.
  private let showsValues: Bool

  private static let mark = "-- Apus sharding\n"
  private static let splitsMax = 999

  /// - Returns: what the user has said, and the statements behind it.
  package static func parts(ofComment text: String) -> (comment: String?, sharding: String?) {
    let bytes = Array(("\n" + text).utf8)
    guard let found = bytes.firstRange(of: Array(("\n" + mark).utf8)) else { return (text, nil) }
    let comment = String(decoding: bytes[..<found.lowerBound].dropFirst(), as: UTF8.self)
    return (comment.isEmpty ? nil : comment, String(decoding: bytes[found.upperBound...], as: UTF8.self))
  }

  /// `pg_description`, with the sharding of tables for a dump.
  static func added(to descriptions: VirtualTable) -> VirtualTable {
    var extended = descriptions
    extended.rows = { input in
      var rows = await descriptions.rows(input)
      guard input.settings.isOfDump else { return rows }
      let (rights, classes) = (input.rights, UInt32(1259))
      for table in input.catalog.sortedTables where !table.isDivided && !table.isMaterializedView {
        let statements = DumpedSharding(
          table: table, catalog: input.catalog,
          showsValues: input.present(table).map { rights.owns($0) && !rights.isLimited(byPoliciesOf: $0) } == true
        )
        .statements
        if statements.isEmpty { continue }
        rows.removeAll { row in
          guard case .oid(table.id.rawValue) = row[0], case .oid(classes) = row[1], case .int4(0) = row[2] else {
            return false
          }
          return true
        }
        let text = (table.comments[.whole].map { $0 + "\n" } ?? "") + mark + statements.joined(separator: "\n")
        rows.append([.oid(table.id.rawValue), .oid(classes), .int4(0), .text(text), .oid(descriptions.oid)])
      }
      return rows
    }
    return extended
  }

  private var statements: [String] {
    let name = Deparser.quoted(table.name)
    var all: [String] = []
    if let placement = RowPlacement(of: table, in: catalog) {
      all.append(placement.statement(for: name) + ";")
      guard table.primaryKey.hashesTags else { return all }
    }
    if catalog.tablespaces[table.tablespace]?.name == TablespaceDescriptor.referenceName {
      all.append("SELECT create_reference_table(\(Deparser.literal(name)));")
    }
    if let position = table.keyLayout.distributionColumn {
      let arguments = [name, table.columns[position].name].map(Deparser.literal).joined(separator: ", ")
      let group = table.keyLayout.colocation.map { ", colocation => '\($0.number)', default_for => \($0.defaultCount)" }
      all.append(
        "SELECT create_distributed_table(\(arguments), shard_count => \(tabletCount(of: table))\(group ?? ""));")
    } else if !table.hasUserKey {
      if table.isHashSharded { all.append("CREATE TABLE \(name) ()\(split(of: table));") }
    }
    for index in catalog.listedIndexes(of: table) {
      let isKey = index.index == nil
      guard let relation = isKey ? table : catalog.tables[TableID(index.oid)],
        isKey ? table.keyLayout.distributionColumn == nil : !table.isColocated(with: relation)
      else { continue }
      let split = split(of: relation)
      guard !split.isEmpty || isKey && index.keys.contains(where: \.isDescending) else { continue }
      let keys = index.keys.enumerated().map { place, key in
        let shown = key.column.map { Deparser.quoted(index.table.columns[$0].name) } ?? "expr"
        return shown + (place < index.hashColumnCount ? " HASH" : key.isDescending ? " DESC" : "")
      }.joined(separator: ", ")
      let options = relation.primaryKey.hashesTags ? " WITH (\(HashTag.parameter))" : ""
      all.append(
        isKey
          ? "CREATE TABLE \(name) (PRIMARY KEY (\(keys)))\(options)\(split);"
          : "CREATE INDEX \(Deparser.quoted(index.name)) ON \(name) (\(keys))\(split);")
    }
    return all
  }

  private func tabletCount(of relation: TableDescriptor) -> Int {
    min(max(1, catalog.parts(of: relation).count), Self.splitsMax + 1)
  }

  private func split(of relation: TableDescriptor) -> String {
    if relation.isHashSharded { return " SPLIT INTO \(tabletCount(of: relation)) TABLETS" }
    let bounds = showsValues ? catalog.parts(of: relation).dropFirst().map(\.range.lower) : []
    let values = stride(from: 0, to: bounds.count, by: bounds.count / Self.splitsMax + 1).compactMap { place in
      if case .text(let text) = ShownBound(relation: relation)(bounds[place]) { text } else { nil }
    }
    return values.isEmpty ? "" : " SPLIT AT VALUES (\(values.joined(separator: ", ")))"
  }
}
