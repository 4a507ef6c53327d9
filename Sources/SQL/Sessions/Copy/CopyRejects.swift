import Binder
import Expressions
import Schema
import Values

/// `ON_ERROR ignore`: finds the rows of COPY input with a field that is no value of its column's type.
struct CopyRejects: Sendable {
  private let fields: CopyFields
  /// For each field, the conditions under which its value breaks a rule of its domain.
  private let violations: [[Expression]]
  private let evaluation: EvaluationContext
  private let options: CopyOptions
  private(set) var count = 0

  /// - Throws: 0A000 for a domain whose rules need more than the value.
  init(_ target: CopyTarget, _ fields: CopyFields, _ options: CopyOptions, _ evaluation: EvaluationContext)
    throws(SQLError)
  {
    self.fields = fields
    self.options = options
    self.evaluation = evaluation
    violations = try target.positions.map { position throws(SQLError) in
      let column = target.table.columns[position]
      guard let domain = column.domain else { return [] }
      guard !domain.needsSession, !domain.rules.contains(where: \.isForElements) else {
        throw .unsupported("ON_ERROR for the domain of column \"\(column.name)\"")
      }
      return domain.rules.map { $0.violation(by: .column(0, column.type)) }
    }
  }

  /// - Returns: the rows that are left, and what `LOG_VERBOSITY verbose` says of the others.
  /// - Throws: 22P02 beyond `REJECT_LIMIT`.
  mutating func screen(_ rows: [CopyRow]) throws(SQLError) -> (kept: [CopyRow], notices: [String]) {
    var kept: [CopyRow] = []
    var notices: [String] = []
    for row in rows {
      guard let place = try firstBadField(of: row) else {
        kept.append(row)
        continue
      }
      count += 1
      if options.verbosity == .verbose {
        let shown = row.fields[place].map { "\"\($0.prefix(100))\"" } ?? "null input"
        notices.append(
          "skipping row due to data type incompatibility at line \(row.line) for column \"\(fields.names[place])\": \(shown)"
        )
      }
      if let limit = options.rejectLimit, count > limit {
        throw SQLError(
          .invalidTextRepresentation, "skipped more than REJECT_LIMIT (\(limit)) rows due to data type incompatibility")
      }
    }
    return (kept, notices)
  }

  /// Nil where the client is told nothing at the end.
  var summary: String? {
    guard count > 0, options.verbosity != .silent else { return nil }
    return "\(count) \(count == 1 ? "row was" : "rows were") skipped due to data type incompatibility"
  }

  private func firstBadField(of row: CopyRow) throws(SQLError) -> Int? {
    for place in row.fields.indices where !row.defaulted.contains(place) {
      let value: Datum
      do throws(SQLError) {
        value = try row.fields[place].map { text throws(SQLError) in try fields.value(of: text, at: place) } ?? .null
      } catch {
        guard ["22", "23", "42"].contains(error.state.code.prefix(2)) else { throw error }
        return place
      }
      for violation in violations[place] where try violation.isTrue(row: [value], evaluation) { return place }
    }
    return nil
  }
}
