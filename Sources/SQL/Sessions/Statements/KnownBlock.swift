import Executor
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// The keys that a transaction can read whose statements all stand in one message, from its first query to its end.
struct KnownBlock {
  private let catalog: CatalogSnapshot
  private var ranges: [KeyRange] = []
  private var written: Set<TableID> = []

  /// They are all planned before the first one runs.
  private static let statementsMax = 32

  /// - Returns: nil where the client can send further statements, or a plan does not tell all that it reads.
  static func keys(from first: Execution, in session: isolated SQLSession) async -> [KeyRange]? {
    // After an error, a savepoint would let the client go on with the same snapshot.
    guard let transaction = session.transaction, transaction.savepoints.isEmpty, session.routines.frames.isEmpty,
      session.commitGuard == nil,
      session.runningPortal?.statement === first.statement
    else { return nil }
    let later = session.requests.laterStatements
    let inner = later.prefix { portal in
      switch portal.statement.statement.syntax {
      case .transaction(.commit), .transaction(.rollback): false
      default: true
      }
    }
    var block = KnownBlock(catalog: session.catalog)
    guard inner.count < later.count || transaction.phase == .implicit && !later.isEmpty, inner.count < statementsMax,
      Set(block.catalog.nodes.values.map(\.regionName)).count > 1, first.bound.tellsAllReads
    else { return nil }
    block.add(first.plan, first.executor.evaluation)
    for portal in inner {
      let context = session.evaluation(parameters: portal.parameters)
      // A statement reports its error when it runs.
      guard let plan = try? await session.plan(ofAnyLength: portal.statement),
        plan.tellsAllReads, plan.userParameterCount == portal.parameters.count,
        let planned = try? await session.planned(plan, of: portal.statement, context)
      else { return nil }
      block.add(planned.plan, context)
    }
    return block.ranges.merged
  }

  private mutating func add(_ plan: PhysicalStatement, _ context: EvaluationContext) {
    let scope = ReadScope(of: plan, in: catalog, context)
    ranges += scope.keys
    // With new statistics it may choose another index. Those of a partition lie with its rows.
    for table in scope.tables where table.partitioning == nil { addWhole(table) }
    if case .change(let change) = plan.body, change.setsOnlyPlainColumns(in: catalog) { return }
    if let table = plan.body.changedTable { addWrites(to: table) }
  }

  /// With all that the checks and actions of its keys can read.
  private mutating func addWrites(to table: TableDescriptor) {
    guard written.insert(table.id).inserted else { return }
    for other in [table] + table.foreignKeys.compactMap({ catalog.tables[$0.referencedTable] }) { addWhole(other) }
    for child in catalog.referencing(table.id) { addWrites(to: child) }
  }

  private mutating func addWhole(_ table: TableDescriptor) {
    ranges += ([table] + table.indexes.compactMap { catalog.tables[$0.relation] }).flatMap(\.allKeys.asRanges)
  }
}

extension BoundStatement {
  fileprivate var tellsAllReads: Bool {
    switch body {
    case .select, .insert, .change: slots.isEmpty && changes.isEmpty && !runsRoutines
    case .explain, .routine, .utility: false
    }
  }
}

extension PhysicalChange {
  /// Whether it only updates columns that no key, unique index or foreign key has.
  fileprivate func setsOnlyPlainColumns(in catalog: CatalogSnapshot) -> Bool {
    var keyed = Set(
      table.keyPositions + catalog.allPartitionKeyPositions(of: table) + table.foreignKeys.flatMap(\.columns))
    for index in table.indexes where index.isUnique || index.isConstraint {
      keyed.formUnion(index.keys.flatMap(\.expression.columnsUsed))
      keyed.formUnion(index.predicate?.expression.columnsUsed ?? [])
    }
    return clauses.allSatisfy { clause in
      guard case .update(let assignments) = clause.action else { return false }
      return keyed.isDisjoint(with: assignments.map(\.column))
    }
  }
}
