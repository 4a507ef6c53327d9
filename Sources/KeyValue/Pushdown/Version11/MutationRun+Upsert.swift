import Expressions
import MVCC
import Operations
import Schema
import Values

extension MutationRun {
  /// Inserts rows, and assigns values to those that have their keys. Below cluster version 12 a gateway sends this in the place of a
  /// blind write, and an earlier release sends it for `ON CONFLICT DO UPDATE`.
  mutating func upsert(_ rows: [Row], _ assigned: [Assignment], where filter: Expression?) throws(MVCCError) {
    let assignments = try Self.checking { () throws(SQLError) in
      try RowAssignments(assigned, columnCount: table.columns.count)
    }
    let condition = filter.map { CompiledExpression($0) }
    let catalog = target.catalog
    for row in rows {
      // A row that replaces another may keep a value that a domain has refused since.
      try Self.checking { () throws(SQLError) in try rules.check(row, replacing: row, context, in: catalog) }
      let key = try key(of: row)
      guard pending[key] == nil else { throw .statement(.secondUpdate) }
      let stored = try storedRow(at: key)
      let new = try Self.checking { () throws(SQLError) -> Row? in
        var new = row
        if let stored {
          if let condition, try !condition.isTrue(stored + row, context) { return nil }
          new = try assignments.apply(to: stored, seeing: stored + row, context)
        }
        try rules.check(new, replacing: stored, context, in: catalog)
        return new
      }
      if let new { try put(new, at: key, replacing: stored) }
    }
  }
}
