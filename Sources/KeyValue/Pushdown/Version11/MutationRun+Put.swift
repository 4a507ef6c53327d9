import Expressions
import MVCC
import Operations
import Schema
import Tablet
import Values

extension MutationRun {
  /// Below cluster version 12, a gateway spells a blind write as an insert that assigns all of its values on a conflict.
  mutating func put(_ rows: [Row], assigning assigned: [Assignment], where filter: Expression?) throws(MVCCError) {
    let width = table.columns.count
    let takesProposed = assigned.allSatisfy { if case .column(width + $0.column, _) = $0.value { true } else { false } }
    guard filter == nil, takesProposed, assigned.count + table.keyPositions.count == width else {
      throw .statement(SQLError(.internalError, "a tablet does not resolve the conflicts of an insert"))
    }
    for row in rows { try put(row, at: try target.key(of: row), replacing: nil) }
  }
}
