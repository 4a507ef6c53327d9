import Expressions
import Keys
import Schema
import Values

/// Gives each of some rows its own value, by an expression over the primary key. That is a tree of `CASE`, so a row takes a
/// logarithmic number of tests.
indirect enum KeyedValues {
  case row(Row)
  case choice([(condition: Expression, values: KeyedValues)])

  private static let branchesMax = 32

  /// - Parameter rows: at least one. They begin with the table's columns, and differ in those at `positions`.
  init(_ rows: [Row], of table: TableDescriptor, by positions: ArraySlice<Int>) throws(SQLError) {
    guard rows.count > 1, let position = positions.first else {
      self = .row(rows[0])
      return
    }
    let type = table.columns[position].type
    var (places, groups): ([[UInt8]: Int], [[Row]]) = ([:], [])
    for row in rows {
      var key: [UInt8] = []
      try KeyEncoder.append(row[position], type: type, descending: false, into: &key)
      if let place = places[key] {
        groups[place].append(row)
      } else {
        places[key] = groups.count
        groups.append([row])
      }
    }
    let size = (groups.count + Self.branchesMax - 1) / Self.branchesMax
    var branches: [(condition: Expression, values: KeyedValues)] = []
    for start in stride(from: 0, to: groups.count, by: size) {
      let part = groups[start...].prefix(size)
      let values = try KeyedValues(Array(part.joined()), of: table, by: positions.dropFirst(part.count == 1 ? 1 : 0))
      branches.append((.inList(.column(position, type), part.map { .constant($0[0][position], type) }), values))
    }
    self = .choice(branches)
  }

  /// For each of the rows, what it has at a place.
  func expression(at place: Int, as type: SQLType) -> Expression {
    switch self {
    case .row(let row): .constant(row[place], type)
    case .choice(let branches):
      .when(
        branches.map { WhenClause(condition: $0.condition, result: $0.values.expression(at: place, as: type)) },
        otherwise: nil, type)
    }
  }
}
