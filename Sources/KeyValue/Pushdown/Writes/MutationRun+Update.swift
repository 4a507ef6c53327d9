import Expressions
import Keys
import MVCC
import Operations
import Schema
import Values

extension MutationRun {
  /// Updates the rows of the selection that pass the filter. All expressions see the rows as they were before the
  /// statement.
  mutating func update(
    _ selection: KeySelection, filter: Expression?, _ assignments: [Assignment]
  ) throws(MVCCError) {
    let isForOneRow = if case .points(let keys) = selection { keys.count == 1 } else { false }
    let assignments = try Self.checking { () throws(SQLError) in
      try RowAssignments(assignments, columnCount: target.codec.columnCount, isForOneRow: isForOneRow)
    }
    var updated: [(key: [UInt8], old: Row, new: Row)] = []
    try forEachRow(of: selection, filter: filter) { (run, key, row) throws(MVCCError) in
      let new = try Self.checking { () throws(SQLError) in
        let new = try assignments.apply(to: row, seeing: row, run.context)
        try run.rules.check(new, replacing: row, run.checkContext, in: run.target.catalog)
        try run.keep(new)
        return new
      }
      updated.append((key, row, new))
    }
    for (key, old, new) in updated { try put(new, at: key, replacing: old) }
  }

  mutating func delete(_ selection: KeySelection, filter: Expression?) throws(MVCCError) {
    try forEachRow(of: selection, filter: filter) { (run, key, row) throws(MVCCError) in
      try run.putTombstone(at: key)
      try Self.checking { () throws(SQLError) in try run.affected(row, RowChange(old: row, new: nil)) }
    }
  }
}
