import Expressions
import Keys
import Schema

extension TableMutation {
  /// The same for leaders that know no session and no blind writes: they read each row, and assign all of its values.
  package func forVersion11(of relation: TableDescriptor) -> TableMutation {
    var read = self
    (read.isBlind, read.followsRows, read.session) = (false, false, nil)
    guard isBlind, case .insert(let rows, _) = mutation else { return read }
    let (columns, key) = (relation.columns, relation.keyPositions)
    let values = columns.indices.filter { !key.contains($0) }.map {
      Assignment(column: $0, value: .column(columns.count + $0, columns[$0].type))
    }
    read.mutation = .insert(rows: rows, onConflict: .update(values, filter: nil))
    return read
  }
}
