import Keys
import Plan
import Schema
import Synchronization
import Values

/// The tables that the volatile functions of one statement read.
///
/// In PostgreSQL each call of such a function sees the rows that its statement has changed so far. Here the function's query is
/// part of the statement and reads its snapshot. The statement is refused where that can give another answer.
final class VolatileReads: Sendable {
  /// For each table, the first function that reads it.
  private let readers = Mutex<[TableID: String]>([:])

  fileprivate func add(_ tables: Set<TableID>, readBy function: String) {
    readers.withLock { readers in
      for table in tables where readers[table] == nil { readers[table] = function }
    }
  }

  /// The error for a statement that changes a second row of these tables; nil if no volatile function reads them.
  func refusal(changing tables: [TableDescriptor]) -> SQLError? {
    let readers = readers.withLock { $0 }
    return tables.compactMap { table in readers[table.id].map { SQLError.readsOwnChanges($0, table.name) } }.first
  }
}

extension BindingContext {
  /// - Throws: 0A000 if the function is volatile and reads a table that an earlier part of the statement changes.
  func noteReads(of function: FunctionDescriptor, _ body: SelectPlan, at location: Int?) throws(SQLError) {
    guard function.volatility == .volatile else { return }
    for (_, before) in changedTables.sorted(by: { $0.key < $1.key }) where body.reads(before) {
      throw SQLError.readsOwnChanges(function.name, before.name).at(location)
    }
    volatileReads.add(body.tablesRead, readBy: function.name)
  }
}

extension SelectPlan {
  fileprivate var tablesRead: Set<TableID> {
    inner.reduce(into: source.table.map { [$0] } ?? []) { $0.formUnion($1.tablesRead) }
  }
}

extension SQLError {
  fileprivate static func readsOwnChanges(_ function: String, _ table: String) -> SQLError {
    .unsupported(
      "reading \"\(table)\" in the volatile function \(function) during a change of that table",
      hint: "Declare the function STABLE if it need not see these changes, or change one row in each statement.")
  }
}
