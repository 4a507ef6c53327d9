import Expressions
import Keys
import Plan
import Schema
import Values

/// A query for columns of the row at a key, which is most of what applications ask. It is made with the statement's plan, so
/// that an execution only has to put the key in: nothing is folded, compiled or opened.
package final class RowLookup: Sendable {
  private let table: TableDescriptor
  /// A value for each key column: a parameter or a constant.
  private let key: [Expression]
  private let read: TableRead

  /// Nil for every other statement.
  init?(_ plan: StatementPlan) {
    guard plan.slots.isEmpty, plan.changes.isEmpty, case .select(let query) = plan.body, query.isLookup,
      case .table(let table, let keys) = query.source, case .plain(let projection) = query.shape, query.isPlainOutput,
      query.filter == nil, projection.count == query.visibleCount, projection.allSatisfy(\.isColumn)
    else { return nil }
    var key: [Expression] = []
    for candidate in keys.candidates {
      guard case .values(let values) = candidate, values.count == 1 else { return nil }
      switch values[0] {
      case .constant, .parameter: key.append(values[0])
      default: return nil
      }
    }
    self.table = table
    self.key = key
    read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .points([]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false)
  }

  /// The read for an execution's parameters; nil where no row can match.
  package func read(_ parameters: [Datum]) throws(SQLError) -> TableRead? {
    var values: [Datum] = []
    values.reserveCapacity(key.count)
    for (place, expression) in key.enumerated() {
      let value: Datum
      switch expression {
      case .constant(let constant, _): value = constant
      case .parameter(let index, _) where index < parameters.count: value = parameters[index]
      default: throw SQLError(.internalError, "a look-up by a key that is not known")
      }
      let type = table.columns[table.primaryKey.columns[place].column].type
      guard !value.isNull, let stored = value.exactly(as: type) else { return nil }
      values.append(stored)
    }
    var read = read
    read.selection = .points([try table.documentKey(keyValues: values)])
    return read
  }
}

extension SelectPlan {
  /// Whether the rows that it finds are its output, all of them.
  fileprivate var isPlainOutput: Bool {
    !isDistinct && limit == nil && offset == nil && locking == nil && joinLocks.isEmpty && windows.isEmpty
      && sets.isEmpty && distinctOn.isEmpty && groupingSets == nil
  }
}

extension Expression {
  fileprivate var isColumn: Bool { if case .column = self { true } else { false } }
}
