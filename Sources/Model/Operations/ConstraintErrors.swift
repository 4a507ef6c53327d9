import Schema
import Values

/// PostgreSQL's messages for rows that break a rule of their table.
extension TableDescriptor {
  /// NOT NULL, for the column at a position.
  package func notNullViolation(at position: Int, in row: Row, _ settings: FormatSettings) -> SQLError {
    if position == partitionPosition { return missingPartition(for: row, settings) }
    let column = columns[position]
    var error = violation(
      .notNullViolation,
      "null value in column \"\(column.name)\" of relation \"\(name)\" violates not-null constraint", by: row)
    error.detail = failingRow(row, settings)
    error.column = column.name
    return error
  }

  package func checkViolation(of check: CheckConstraint, in row: Row, _ settings: FormatSettings) -> SQLError {
    if let position = check.notNullPosition { return notNullViolation(at: position, in: row, settings) }
    if check.isNotNull, let position = check.expression.columnsUsed.first(where: { row[$0].isNull }) {
      return notNullViolation(at: position, in: row, settings)
    }
    // The check option of a view has its message in the place of SQL.
    if check.name.isEmpty {
      return SQLError(.checkViolation, check.sql, detail: failingRow(row, settings)).with(.outsidePartition)
    }
    var error = violation(
      .checkViolation, "new row for relation \"\(name)\" violates check constraint \"\(check.name)\"", by: row)
    error.detail = failingRow(row, settings)
    error.constraint = check.name
    return error
  }

  /// The enforced ones by name, as PostgreSQL tries them, so that the same one is reported. The check options of views come last.
  package var orderedChecks: [CheckConstraint] {
    checks.filter(\.isEnforced).sorted { a, b in
      !a.name.isEmpty && (b.name.isEmpty || a.name.utf8.lexicographicallyPrecedes(b.name.utf8))
    }
  }

  /// A second row with the key of this one.
  package func uniqueViolation(by row: Row, _ settings: FormatSettings) -> SQLError {
    var error = violation(
      .uniqueViolation, "duplicate key value violates unique constraint \"\(primaryKey.constraintName)\"", by: row)
    // What only tells entries of an index apart is hidden, and so is the number of a partition.
    let shown = keyPositions.filter { !columns[$0].isHidden }
    let names = shown.map { isIndex ? columns[$0].name : SQLText.identifier(columns[$0].name) }
    let values = shown.map { text(of: row, at: $0, settings) }
    error.detail = "Key (\(names.joined(separator: ", ")))=(\(values.joined(separator: ", "))) already exists."
    error.constraint = primaryKey.constraintName
    return error
  }

  private func violation(_ state: SQLState, _ message: String, by row: Row) -> SQLError {
    var error = SQLError(state, message)
    error.schema = schema
    error.table = name
    error.partition = partitionNumber(of: row)
    return error
  }

  /// The values in order, long ones cut at 64 bytes.
  package func failingRow(_ row: Row, _ settings: FormatSettings) -> String {
    let values = columns.indices.filter { !columns[$0].isHidden }.map { position in
      let text = text(of: row, at: position, settings)
      return text.utf8.count <= 64 ? text : Self.prefix(of: text, byteCountMax: 64) + "..."
    }
    return "Failing row contains (\(values.joined(separator: ", ")))."
  }

  private func text(of row: Row, at position: Int, _ settings: FormatSettings) -> String {
    row[position].isNull ? "null" : TextFormat.text(row[position], as: columns[position].type, settings: settings)
  }

  /// The longest prefix of whole characters (code points).
  private static func prefix(of text: String, byteCountMax: Int) -> String {
    var prefix = String.UnicodeScalarView()
    var byteCount = 0
    for scalar in text.unicodeScalars {
      byteCount += UTF8.width(scalar)
      if byteCount > byteCountMax { break }
      prefix.append(scalar)
    }
    return String(prefix)
  }
}
