import Executor
import Schema
import Syntax
import Values

/// `FOR` over integers.
struct Counter {
  var next = 0
  var last = 0
  var step = 1
  var hasRun = false

  mutating func advance() -> Int32? {
    guard step > 0 ? next <= last : next >= last else { return nil }
    defer { (next, hasRun) = (next + step, true) }
    return Int32(truncatingIfNeeded: next)
  }
}

/// `FOREACH`: over the elements of an array, or its slices of so many dimensions.
final class ElementLoop {
  private let array: ArrayValue
  private let type: SQLType
  /// Of a slice; empty for elements.
  private let dimensions: [ArrayValue.Dimension]
  private let targets: [Program.Target]
  private var position = 0

  init(_ value: TypedValue, slice: Int, for targets: [Program.Target], in frame: RoutineFrame) throws(SQLError) {
    if value.datum.isNull { throw SQLError("22004", "FOREACH expression must not be null") }
    guard case .array(let array) = value.datum else {
      throw SQLError(
        .datatypeMismatch, "FOREACH expression must yield an array, not type \(TypeCatalog.format(value.type))")
    }
    guard slice <= array.dimensions.count else {
      throw SQLError(
        .arraySubscriptError, "slice dimension (\(slice)) is out of the valid range 0..\(array.dimensions.count)")
    }
    let takesArrays = frame.declarations[targets[0].variable].type.kind.element != nil
    guard !targets[0].fields.isEmpty || takesArrays == (slice > 0) else {
      let rule = slice > 0 ? "FOREACH ... SLICE loop variable must be" : "FOREACH loop variable must not be"
      throw SQLError(.datatypeMismatch, "\(rule) of an array type")
    }
    (self.array, self.targets, dimensions) = (array, targets, Array(array.dimensions.suffix(slice)))
    type = slice == 0 ? SQLType(array.elementType, value.type.modifier) : value.type
  }

  var hasRun: Bool { position > 0 }

  /// Queues the assignments of the next round.
  /// - Returns: false at the end.
  func advance(_ frame: RoutineFrame) -> Bool {
    guard position < array.elements.count else { return false }
    var (part, size) = (array.elements[position], 1)
    if !dimensions.isEmpty {
      size = dimensions.reduce(1) { $0 * Int($1.count) }
      let elements = Array(array.elements[position..<position + size])
      part = .array(ArrayValue(elements, of: array.elementType, dimensions: dimensions))
    }
    position += size
    if targets.count > 1, case .record(let row) = part {
      frame.queue(row.values, row.fields, for: targets)
    } else {
      frame.assignments.append((TypedValue(part, type), targets[0]))
    }
    return true
  }
}

/// A loop over the rows of a query. The session fetches a batch of them, and the machine takes them one by one.
final class RowLoop {
  enum Use {
    /// `FOR`.
    case variables([Program.Target])
    /// `RETURN QUERY`.
    case results
    /// The last statement of a function in SQL.
    case lastOfSQL
  }

  let use: Use
  /// Of `FOR`.
  var portal: (name: String, portal: Portal, batchCount: Int)?
  /// A cursor variable, with the value that it gets back at the end.
  var restored: (variable: Int, value: Datum)?
  /// Of the other uses: the statements that have yet to start, and the rows of the one that runs.
  var statements: ArraySlice<Interpreter.Prepared> = []
  var cursor: (any Operator)?
  var fields: [RecordValue.Field] = []
  var domains: [DeclaredType?] = []
  var isOver = false
  /// The rows that the machine has taken.
  private(set) var count = 0
  private var rows: [Row] = []
  private var position = 0
  private var rowType: SQLType?

  init(_ use: Use) { self.use = use }

  func take(_ batch: [Row]) { (rows, position) = (batch, 0) }

  /// Queues the assignments of the next row, or makes it the frame's value.
  /// - Returns: false at the end of the batch.
  func advance(_ frame: RoutineFrame) throws(SQLError) -> Bool {
    if case .lastOfSQL = use, frame.result != nil { position = rows.count }
    guard position < rows.count else { return false }
    let (row, result) = (rows[position], frame.routine.result.type)
    (position, count) = (position + 1, count + 1)
    var isWhole = result.kind == .record
    switch use {
    case .variables(let targets):
      frame.queue(row, fields, domains: domains, for: targets, as: &rowType)
      return true
    case .results:
      guard count == 1 else { break }
      let wanted = frame.routine.shapes.fields(of: result)?.map(\.type) ?? (isWhole ? nil : [result])
      if let wanted { try Self.requireTypes(fields.map(\.type), wanted) }
    case .lastOfSQL:
      isWhole = isWhole && (fields.count != 1 || fields[0].type.kind != .record)
      guard isWhole || row.count == 1 else {
        throw .returnMismatch(frame.function, "Final statement must return exactly one column.")
      }
    }
    frame.value =
      isWhole ? TypedValue(.record(RecordValue(row, fields: fields)), .record) : TypedValue(row[0], fields[0].type)
    return true
  }

  private static func requireTypes(_ given: [SQLType], _ wanted: [SQLType]) throws(SQLError) {
    let detail: String
    if given.count != wanted.count {
      detail = "Number of returned columns (\(given.count)) does not match expected column count (\(wanted.count))."
    } else if let place = given.indices.first(where: { given[$0].kind != wanted[$0].kind }) {
      let (own, other) = (TypeCatalog.format(given[place]), TypeCatalog.format(wanted[place]))
      detail = "Returned type \(own) does not match expected type \(other) in column \(place + 1)."
    } else {
      return
    }
    throw SQLError(.datatypeMismatch, "structure of query does not match function result type", detail: detail)
  }
}
