import Keys
import Values

/// Makes the SQL that applies changes to a table. Values are parameters, so each column's type reads them itself.
struct RowStatements {
  typealias Call = (statement: LocalSession.Statement, fields: [Field])

  let table: TargetTable

  private static let parametersMax = 2_048

  /// For one of a `ChangeBatch`'s groups.
  func calls(for group: [RowChange]) -> [Call] {
    guard let first = group.first else { return [] }
    let (key, assigned) = (first.kind == .insert ? [] : table.key, Self.assigned(by: first))
    let types = (key + assigned).map { table.columns[$0].type.oid }
    // The planner finds rows by up to 200 alternatives of several columns.
    let largest = min(key.count > 1 ? 128 : 256, max(1, Self.parametersMax / max(1, types.count)))
    let size = types.isEmpty ? 1 : largest
    return stride(from: 0, to: group.count, by: size).map { start in
      let part = group[start..<min(start + size, group.count)]
      // Few sizes, so that few statements are prepared. The rows that fill one up have no effect.
      let count = [1, 4, 16, 64].first { $0 >= part.count && $0 <= size } ?? size
      var fields = part.flatMap { change in (key.isEmpty ? [] : change.key) + assigned.map { change.values[$0] } }
      fields += Array(repeating: .null, count: (count - part.count) * types.count)
      var all = Array(repeatElement(types, count: count).joined())
      if first.kind == .insert, count > 1 {
        fields.append(.text(ArraySlice("\(part.count)".utf8)))
        all.append(SQLType.int4.oid)
      }
      let text = count == 1 ? text(ofOne: first.kind, key, assigned) : text(of: count, first.kind, key, assigned)
      return (LocalSession.Statement(text: text, parameterTypes: all), fields)
    }
  }

  private static func assigned(by change: RowChange) -> [Int] {
    change.values.indices.filter { change.values[$0] != .unchanged }
  }

  private func insertion(into assigned: [Int]) -> String {
    "INSERT INTO \(table.name) (\(assigned.map { table.columns[$0].name }.commas)) OVERRIDING SYSTEM VALUE"
  }

  /// - Parameter value: of the column at a place in the list.
  private func equalities(_ columns: [Int], prefix: String = "", _ value: (Int) -> String) -> [String] {
    columns.enumerated().map { "\(prefix)\(table.columns[$1].name) = \(value($0))" }
  }

  private func text(ofOne kind: RowChange.Kind, _ key: [Int], _ assigned: [Int]) -> String {
    let condition = equalities(key) { "$\($0 + 1)" }.joined(separator: " AND ")
    return switch kind {
    case .insert where assigned.isEmpty: "INSERT INTO \(table.name) DEFAULT VALUES"
    case .insert: "\(insertion(into: assigned)) VALUES (\(assigned.indices.map { "$\($0 + 1)" }.commas))"
    case .update:
      "UPDATE \(table.ownRows) SET \(equalities(assigned) { "$\(key.count + $0 + 1)" }.commas) WHERE \(condition)"
    case .delete: "DELETE FROM \(table.ownRows) WHERE \(condition)"
    }
  }

  private func text(of count: Int, _ kind: RowChange.Kind, _ key: [Int], _ assigned: [Int]) -> String {
    let width = key.count + assigned.count
    let names = (0..<width).map { "c\($0)" }.commas
    let rows = (0..<count).map { row in (1...width).map { "$\(row * width + $0)" }.commas }
    if kind == .insert {
      let numbered = rows.enumerated().map { "(\($0), \($1))" }.commas
      return
        "\(insertion(into: assigned)) SELECT \(names) FROM (VALUES \(numbered)) v (n, \(names)) WHERE n < $\(count * width + 1)"
    }
    // A join alone may read the whole table, so the keys are also a condition.
    let keys =
      key.count == 1
      ? "t.\(table.columns[key[0]].name) IN (\((0..<count).map { "$\($0 * width + 1)" }.commas))"
      : (0..<count).map { row in equalities(key, prefix: "t.") { "$\(row * width + $0 + 1)" }.joined(separator: " AND ")
      }
      .joined(separator: " OR ")
    if kind == .delete { return "DELETE FROM \(table.ownRows) t WHERE \(keys)" }
    return """
      UPDATE \(table.ownRows) t SET \(equalities(assigned) { "v.c\(key.count + $0)" }.commas) \
      FROM (VALUES \(rows.map { "(\($0))" }.commas)) v (\(names)) \
      WHERE \(equalities(key, prefix: "t.") { "v.c\($0)" }.joined(separator: " AND ")) AND (\(keys))
      """
  }

  // MARK: Without a key

  /// Values of other types are compared as text: some have no equality, and some one that holds for different values.
  private static let comparable: Set<TypeKind> = [
    .boolean, .int2, .int4, .int8, .numeric, .text, .varchar, .uuid, .bytea, .date, .time, .timestamp, .timestampTZ,
  ]

  private var addressedName: String { table.partition?.table.quoted ?? table.ownRows }

  /// Yields the address of one row that has these values.
  func search(for old: [Field]) -> Call {
    var (conditions, types, fields): ([String], [UInt32], [Field]) = (["true"], [], [])
    for (column, value) in zip(table.columns, old) where value != .unchanged {
      if value == .null {
        // `IS NULL` also holds for a row whose fields are NULL.
        conditions.append(column.type.composite == nil ? "\(column.name) IS NULL" : "\(column.name)::text IS NULL")
        continue
      }
      types.append(column.type.oid)
      fields.append(value)
      let cast = Self.comparable.contains(column.type.kind) ? "" : "::text"
      conditions.append("\(column.name)\(cast) = $\(fields.count)\(cast)")
    }
    if let id = table.partition?.id { conditions.append("tableoid = \(id.rawValue)") }
    let text = "SELECT ctid FROM \(addressedName) WHERE \(conditions.joined(separator: " AND ")) LIMIT 1"
    return (LocalSession.Statement(text: text, parameterTypes: types), fields)
  }

  /// Nil for an update that assigns nothing.
  func call(for change: RowChange, at address: String) -> Call? {
    let assigned = Self.assigned(by: change)
    if change.kind == .update, assigned.isEmpty { return nil }
    let action =
      change.kind == .delete
      ? "DELETE FROM \(addressedName)" : "UPDATE \(addressedName) SET \(equalities(assigned) { "$\($0 + 1)" }.commas)"
    // Only an address that is a literal leads straight to its row.
    let statement = LocalSession.Statement(
      text: "\(action) WHERE ctid = \(SQLText.literal(address))",
      parameterTypes: assigned.map { table.columns[$0].type.oid }, isRepeated: false)
    return (statement, assigned.map { change.values[$0] })
  }
}

extension [String] {
  var commas: String { joined(separator: ", ") }
}
