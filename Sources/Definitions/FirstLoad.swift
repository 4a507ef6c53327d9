import Keys
import Schema
import Values

/// Gives the rows of a table's first load provisional keys (`ProvisionalKey`), as long as their first column ascends.
///
/// Row ids have to be unique. So only the session that made a table's storage does this, and only once (`FreshTables`).
package struct FirstLoad {
  /// The position of the row id.
  private let position: Int
  private var last: UUIDValue?
  private var isOver = false

  /// A load of fewer rows is rewritten in no time.
  private static let rowsMin = 100

  /// Nil for a table that has a key, or whose rows are spread.
  init?(of table: TableDescriptor) {
    guard let position = table.plainRowID else { return nil }
    self.position = position
  }

  /// Replaces the row ids of the load's next rows.
  package mutating func assignKeys(to rows: inout [Row]) {
    if last == nil, rows.count < Self.rowsMin { isOver = true }
    for index in rows.indices where !isOver {
      guard let id = ProvisionalKey.rowID(for: rows[index][0]), last.map({ $0.low < id.low }) ?? true else {
        return isOver = true
      }
      (rows[index][position], last) = (.uuid(id), id)
    }
  }
}

/// The tables without a key that a session has created or emptied, and not loaded yet.
package struct FreshTables {
  private var storages: Set<StorageID> = []

  package init() {}
  private static let countMax = 10_000

  package mutating func add(_ table: TableDescriptor?) {
    guard let table, table.plainRowID != nil else { return }
    if storages.count >= Self.countMax { storages = [] }
    storages.insert(table.storage)
  }

  /// Nil for any but the first load.
  package mutating func beginLoad(of table: TableDescriptor) -> FirstLoad? {
    storages.remove(table.storage) == nil ? nil : FirstLoad(of: table)
  }
}

extension TableDescriptor {
  /// The position of the row id, where the rows are in its order.
  var plainRowID: Int? {
    guard primaryKey.hashColumnCount == 0, keyPositions.count == 1, case .rowID? = columns[keyPositions[0]].defaultValue
    else { return nil }
    return keyPositions[0]
  }
}
