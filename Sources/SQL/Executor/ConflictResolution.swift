import Expressions
import Mutants
import Schema
import Values

/// What `INSERT … ON CONFLICT` makes of its rows. They are taken one after the other, as PostgreSQL does: each meets the
/// stored rows as those before it have left them. Pure: it is told beforehand which stored rows can be met.
struct ConflictResolution {
  private let keys: ArbiterKeys
  private let update: (assignments: RowAssignments, filter: CompiledExpression?)?
  private let context: EvaluationContext

  /// Rows that the statement may still change, by document key, and which row has a key of the arbiter.
  private var stored: [[UInt8]: Row] = [:]
  private var owners: [[UInt8]: [UInt8]] = [:]

  /// New rows, and the new values of stored ones, with the positions of the rows that they follow from.
  private(set) var inserted: [(position: Int, row: Row)] = []
  private(set) var updated: [(position: Int, row: Row)] = []
  /// The stored rows of `updated`, by those positions.
  private(set) var replaced: [Int: Row] = [:]
  /// Whether an update gave a row another key of the arbiter, which may be that of a row that was not asked for.
  private(set) var movesKeys = false

  var earlier = EarlierWrites()

  /// `DO NOTHING`.
  /// - Parameter taken: the keys that stored rows have in common with proposed ones.
  init(by keys: ArbiterKeys, ignoring taken: Set<[UInt8]>, _ context: EvaluationContext) {
    self.keys = keys
    self.context = context
    update = nil
    for key in taken { owners[key] = key }
  }

  /// `DO UPDATE`.
  /// - Parameter stored: all rows that may have a key in common with a proposed one.
  init(
    by keys: ArbiterKeys, updating stored: [Row], _ assignments: [Assignment], filter: Expression?,
    _ context: EvaluationContext
  ) throws(SQLError) {
    self.keys = keys
    self.context = context
    update = (
      try RowAssignments(assignments, columnCount: keys.table.columns.count), filter.map { CompiledExpression($0) }
    )
    for row in stored {
      let document = try keys.table.documentKey(for: row)
      self.stored[document] = row
      for key in try keys(row) { owners[key] = document }
    }
  }

  private func owner(of keys: [[UInt8]]) -> [UInt8]? { keys.lazy.compactMap { owners[$0] }.first }

  /// The stored row that a proposed one is going to change.
  func row(metBy row: Row) throws(SQLError) -> Row? { owner(of: try keys(row)).flatMap { stored[$0] } }

  /// - Parameter values: what the update reads besides the stored row and the proposed one; it stands behind them.
  mutating func propose(_ row: Row, at position: Int, with values: Row = []) throws(SQLError) {
    let own = try keys(row)
    guard let met = owner(of: own) else {
      let document = try keys.table.documentKey(for: row)
      for key in own { owners[key] = document }
      inserted.append((position, row))
      return
    }
    if !Rule.skippedRowsTakeNoKeys.holds { for key in own { owners[key] = met } }
    guard let update else { return }
    switch earlier.rows[met] {
    case .skip?: return
    case .fail(let error)?: throw error
    case nil: break
    }
    guard let old = stored[met] else { throw Self.secondUpdate }
    let both = old + row + values
    if let filter = update.filter, try !filter.isTrue(both, context) { return }
    let new = try update.assignments.apply(to: old, seeing: both, context)
    updated.append((position, new))
    replaced[position] = old
    stored[met] = nil
    let (before, after) = (try keys(old), try keys(new))
    if before == after { return }
    movesKeys = true
    for key in before { owners[key] = nil }
    for key in after { owners[key] = met }
  }

  static let secondUpdate = SQLError(
    .cardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time",
    hint: "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")
}

extension ConflictAction {
  /// The columns that DO UPDATE reads: of the stored row, of the proposed one, and the values of subqueries.
  package var columnsUsed: Set<Int> {
    guard case .update(let assignments, let filter) = self else { return [] }
    return assignments.reduce(into: filter?.columnsUsed ?? []) { $0.formUnion($1.value.columnsUsed) }
  }

  func mapped(_ map: (Expression) -> Expression) -> ConflictAction {
    guard case .update(let assignments, let filter) = self else { return self }
    return .update(
      assignments.map { Assignment(column: $0.column, value: map($0.value)) }, filter: filter.map(map))
  }
}
