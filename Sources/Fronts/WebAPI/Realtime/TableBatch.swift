import Changes
import Keys
import RestQueries
import Schema
import Values

/// The changes of one table in a batch, as rows of today's definition of that table.
final class TableBatch {
  let changed: ChangedTable
  let table: TableDescriptor
  /// The places of its changes in the batch. Their rows have the numbers from 1 on.
  let places: [Int]
  /// The numbers of the old rows of updates, by the places of their changes.
  private(set) var oldNumbers: [Int: Int] = [:]
  private var rows: [Row]
  private let columns: [ColumnDescriptor]
  private let catalogVersion: UInt64

  /// Nil for a table that was dropped.
  init?(_ places: [Int], of batch: [LiveChange], in catalog: CatalogSnapshot) {
    changed = batch[places[0]].table
    guard let table = catalog.tables[changed.id] else { return nil }
    self.table = table
    self.places = places
    catalogVersion = catalog.version
    columns = catalog.presented(table).columns
    rows = places.map { batch[$0].subject }
    for place in places {
      guard let old = batch[place].revealedOld else { continue }
      rows.append(old)
      oldNumbers[place] = rows.count
    }
  }

  /// The parameter of a `RowTest`. Without row security it has only the columns that the filters read.
  func rows(for filters: some Sequence<ChangeFilter>) -> Result<ArraySlice<UInt8>, SQLError> {
    let wanted = table.traits.hasRowSecurity ? nil : Set(filters.flatMap(\.columns))
    return Result { () throws(SQLError) in try texts(ofColumns: wanted) }
  }

  /// A column keeps its number while its name and its type change.
  private func texts(ofColumns wanted: Set<String>?) throws(SQLError) -> ArraySlice<UInt8> {
    let former = Dictionary(uniqueKeysWithValues: changed.allColumns.map { ($0.number, $0) })
    var readers: [(Row) -> String?] = []
    for (place, column) in columns.enumerated() where !column.isHidden {
      guard wanted?.contains(column.name) ?? true else {
        readers.append { _ in nil }
        continue
      }
      if let old = former[place + 1] {
        readers.append { [changed] row in row[old.position].isNull ? nil : changed.text(of: old, in: row) }
        continue
      }
      // A rewrite has computed this column for each row, and a policy must not take it for NULL.
      guard column.missingValue != nil || column.defaultValue == nil else {
        throw SQLError(
          .objectNotInPrerequisiteState, "table \"\(table.name)\" has other columns than its changes",
          hint: "Read its rows, and subscribe again.")
      }
      let text = column.missingValue.flatMap {
        $0.isNull ? nil : TextFormat.text($0, as: column.type, settings: changed.format)
      }
      readers.append { _ in text }
    }
    var bytes: [UInt8] = []
    JSONValue.array(rows.map { row in .array(readers.map { $0(row).map { .string($0) } ?? .null }) }).write(
      into: &bytes)
    return bytes[...]
  }

  func hasChanged(in catalog: CatalogSnapshot) -> Bool { catalog.hasChanged(table.id, since: catalogVersion) }

  /// The published columns that a role may select.
  func columns(for rights: Rights) -> [ChangedTable.Column] {
    changed.columns.filter { column in
      columns.indices.contains(column.number - 1) && !columns[column.number - 1].isHidden
        && rights.has(.select, on: table, column: columns[column.number - 1].id)
    }
  }
}
