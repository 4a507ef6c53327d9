import Expressions
import Keys
import Schema
import Values

/// Guesses in which tablet a statement that changes few rows will find them. The statement has the same result on any node.
package final class HomeKey: Sendable {
  /// Values that the statement gives to the first key columns of a relation.
  private struct Hint {
    var relation: TableDescriptor
    var prefix: [Expression]
  }

  /// The table that it changes.
  package let table: TableID
  /// The first one counts that leads to a tablet.
  private let hints: [Hint]
  /// Those that the defaults of its first row take values of.
  private let sequences: [TableID]
  /// The one among them that makes the first key column.
  private let sequenceOfKey: TableID?
  package let needsRecording: Bool

  /// Whether it takes values of sequences, or computes volatile ones for the rows that it changes.
  package var drawsValues: Bool { needsRecording || !sequences.isEmpty }

  private static let rowsMax = 1_000.0

  /// Nil for a statement that changes many rows, or none.
  package init?(_ plan: PhysicalStatement) {
    guard plan.changesRows, let changed = plan.parts.lazy.compactMap(\.changedTable).first else { return nil }
    var all: [Hint] = []
    for body in plan.parts {
      guard let own = Self.hints(of: body) else { return nil }
      all += own
    }
    table = changed.id
    var sources: [ColumnSource] = []
    if case .insert(let insert) = plan.body { sources = insert.sourcesOfFirstRow }
    sequences = sources.flatMap(\.sequences)
    sequenceOfKey = changed.keyPositions.first.flatMap { sources.dropFirst($0).first?.sequences.first }
    needsRecording = plan.body.needsRecording
    // Another table tells the tenant, if it is distributed.
    let isOwn = { (hint: Hint) in hint.relation.indexedTable ?? hint.relation.id == changed.id }
    hints = all.filter(isOwn) + all.filter { !isOwn($0) && $0.relation.primaryKey.hashColumnCount > 0 }
  }

  /// Nil where it has many rows.
  private static func hints(of body: PhysicalStatement.Body) -> [Hint]? {
    var hints: [Hint] = []
    var fixed: [(subquery: Int, parameter: Int)] = []
    if case .insert(let plan) = body { hints.append(Hint(relation: plan.table, prefix: plan.keyOfFirstRow)) }
    if case .change(let plan) = body {
      fixed = plan.fixedValues
      if let direct = plan.direct {
        guard direct.rowCount <= rowsMax else { return nil }
        hints.append(hint(of: TableScan.Access(direct.rows, of: plan.table)))
      }
    }
    var queries = body.queries
    var seen: Set<ObjectIdentifier> = []
    while let query = queries.popLast() {
      for node in query.tree.root.nodes {
        guard node.estimate.rows <= rowsMax else { return nil }
        if case .scan(let scan) = node.operation { hints.append(hint(of: scan.access)) }
        if case .common(let table, _) = node.operation, let own = table.query,
          seen.insert(ObjectIdentifier(table)).inserted
        {
          queries.append(own)
        }
      }
    }
    let guesses = body.subqueries.map(\.guess)
    return hints.map { hint in
      let values = hint.prefix.map { value in
        value.guessing(guesses).replacing { node in
          guard case .parameter(let number, _) = node, let own = fixed.first(where: { $0.parameter == number }) else {
            return nil
          }
          return guesses.dropFirst(own.subquery).first ?? nil
        }
      }
      return Hint(relation: hint.relation, prefix: values.prefix { !$0.hasPlaceholder() && $0.columnsUsed.isEmpty })
    }
  }

  private static func hint(of access: TableScan.Access) -> Hint {
    let search = access.searches[0]
    var values: [Expression] = []
    for candidate in search.keys.candidates {
      guard case .values(let list) = candidate, let first = list.first else { break }
      values.append(first)
    }
    return Hint(relation: search.relation, prefix: values)
  }

  /// Nil where the statement names none.
  package func tablet(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> TabletID? {
    if let sole = catalog.placed(table)?.tablet { return sole }
    for hint in hints where hint.relation.isStored {
      let relation = hint.relation
      var values: [Datum] = []
      for (expression, position) in zip(hint.prefix, relation.keyPositions) {
        guard let value = expression.guessedValue(context)?.exactly(as: relation.columns[position].type), !value.isNull
        else { break }
        values.append(value)
      }
      guard values.count >= max(1, relation.primaryKey.hashColumnCount),
        let range = try? relation.keyRange(prefix: values, lower: nil, upper: nil),
        let part = catalog.map.part(with: range.lower),
        !KeyRange.isLess(part.range.upper, range.upper)
      else { continue }
      return part.tablet
    }
    // The holder of that sequence has the greatest keys.
    guard let holder = sequenceOfKey.flatMap(catalog.sequenceHolder)?.tablet, holder != .catalog else { return nil }
    return holder
  }

  /// Whether the leader of that tablet holds a sequence of which the statement takes values.
  package func takesValues(from tablet: TabletID, in catalog: CatalogSnapshot) -> Bool {
    sequences.contains { catalog.sequenceHolder($0)?.tablet == tablet }
  }
}

extension PhysicalInsert {
  fileprivate var sourcesOfFirstRow: [ColumnSource] {
    switch source {
    case .values(let rows): rows.first ?? []
    case .query(_, let sources): sources
    }
  }

  /// As far as expressions give it.
  fileprivate var keyOfFirstRow: [Expression] {
    var output: [Expression] = []
    let sources = sourcesOfFirstRow
    if case .query(let query, _) = source, case .plain(let projection) = query.bound.shape {
      output = projection.map { $0.guessing(query.bound.subqueries.map(\.guess)) }
    }
    var values: [Expression] = []
    for position in table.keyPositions {
      guard position < sources.count, case .value(let value) = sources[position] else { break }
      values.append(
        value.replacing { if case .column(let place, _) = $0 { output.dropFirst(place).first } else { nil } })
    }
    return values
  }
}

extension SubqueryPlan {
  /// Its likely value, where it reads no table: tenants often come from `current_setting`.
  fileprivate var guess: Expression? {
    switch (kind, query.bound.source, query.bound.shape) {
    case (.call(.currentSetting), _, _):
      outer.first.flatMap { name in Expression.settingReaders.first.map { .call($0, [name.value], type) } }
    case (.scalar, .nothing, .plain(let values)): values.first?.guessing(query.bound.subqueries.map(\.guess))
    default: nil
    }
  }
}

extension Expression {
  /// The forms of `current_setting`, that of one argument first.
  fileprivate static let settingReaders = FunctionCatalog.functions(named: "current_setting").map(\.id).sorted {
    $0.rawValue < $1.rawValue
  }

  fileprivate func guessing(_ guesses: [Expression?]) -> Expression {
    replacingSubqueries { number, _ in guesses.dropFirst(number).first ?? nil }
  }

  fileprivate func guessedValue(_ context: EvaluationContext) -> Datum? {
    if let value = quickValue(context) { return value }
    return replacing { node in
      guard case .call(let id, let arguments, let type) = node, Self.settingReaders.contains(id),
        arguments.allSatisfy(\.operands.isEmpty)
      else { return nil }
      return (try? node.evaluate(row: [], context)).map { .constant($0, type) }
    }.quickValue(context)
  }
}
