import Plan
import Schema
import Syntax
import Values

// A node that is cut off from the catalog must not say what is there and what is not. Every statement whose names mean
// something in the catalog begins here; usually that is one comparison.

extension SQLSession {
  /// Waits until this node's catalog is good enough to plan the statement.
  /// - Throws: 57P03 where that does not come to be.
  func requireCurrentCatalog(for statement: CachedStatement) async throws(SQLError) {
    if dataPlane.catalogIsCurrent { return }
    guard transaction?.phase != .failed, needsCatalog(statement) else { return }
    try await dataPlane.requireCurrentCatalog(deadline: statementDeadline())
  }

  /// Whether `awaitPlan` has to come before `plan(of:)`.
  func mustWait(toPlan statement: CachedStatement) -> Bool {
    (!dataPlane.catalogIsCurrent || needsThread(toBind: statement)) && !statement.isEmpty
  }

  /// - Returns: as `planIfLong`.
  func awaitPlan(of statement: CachedStatement) async throws(SQLError) -> BoundStatement? {
    try await requireCurrentCatalog(for: statement)
    return try await planIfLong(statement)
  }

  /// Whether the statement means something else with another catalog; one that cannot be planned may be right with it.
  private func needsCatalog(_ statement: CachedStatement) -> Bool {
    // To look through a long statement would hold the loop.
    guard !statement.isLong, let plan = try? plan(of: statement) else { return true }
    if case .utility = plan.body { return plan.readsCatalog }
    return plan.readsCatalog || namesObjects(in: statement.statement.text)
  }

  /// Whether the values of a query come from the catalog, as in `SELECT to_regclass('t')`. Its plan may have only constants for them.
  private func namesObjects(in text: String) -> Bool {
    let bytes = Array(text.utf8)
    var names: Set<String> = []
    for token in Lexer.tokens(of: bytes) where token.kind == .word || token.kind == .quotedName {
      let written = String(decoding: bytes[token.start..<token.end], as: UTF8.self)
      names.formUnion(SQLText.names(in: written, separator: ".") ?? [])
    }
    // The views of `sys` answer without a lease, with whatever names the node knows.
    if names.contains("sys") { return false }
    let families = /(to_)?reg(class|type|proc|procedure|oper|operator|namespace|role|collation|config|dictionary)/
    let inquiries = /pg_get_\w+|has_\w+_privilege|pg_has_role|\w+_description|pg_\w*(relation|table|indexes)_size/
    if names.contains(where: { $0.wholeMatch(of: families) != nil || $0.wholeMatch(of: inquiries) != nil }) {
      return true
    }
    return catalog.tables.values.contains { object in
      object.function.map { names.contains($0.name) } ?? (object.isType && names.contains(object.name))
    }
  }
}

extension BoundStatement {
  var readsCatalog: Bool {
    let namesSequence = slots.contains { slot in
      switch slot {
      case .nextValue, .currentValue, .setValue, .advisory, .within: true
      default: false
      }
    }
    if namesSequence || runsRoutines { return true }
    return switch body {
    case .select(let plan): plan.readsCatalog
    case .insert, .change, .routine: true
    case .explain(let plan): plan.statement.readsCatalog
    case .utility(let syntax): syntax.readsCatalog
    }
  }
}

extension SelectPlan {
  fileprivate var readsCatalog: Bool {
    containsQuery { query in
      switch query.source {
      case .table: true
      // What a node knows of the cluster is wanted just when something is wrong.
      case .view(let view): view.schema != "sys"
      case .nothing, .functions, .values, .subquery, .joined, .setOperation, .common: false
      }
    }
  }
}

extension StatementSyntax {
  fileprivate var readsCatalog: Bool {
    switch self {
    case .merge, .policy, .createAggregate: true
    case .select, .insert, .update, .delete, .explain, .setConstraints, .lockTables, .copy, .prepare, .execute,
      .maintain, .declareCursor, .tablespace, .createDatabase, .dropDatabase:
      true
    case .createTable, .createTableAs, .refreshView, .dropTables, .createIndex, .dropIndexes, .alterTable, .truncate,
      .createSchema,
      .createView, .createSequence, .alterSequence, .createEnumeration, .alterEnumeration, .createDomain, .alterDomain,
      .createFunction, .alterFunction, .dropFunctions, .dropObjects,
      .rename, .moveToSchema, .comment, .access, .refused, .reindex:
      true
    case .trigger, .call, .anonymousBlock: true
    case .typeDefinition: true
    case .set, .show, .deallocate, .discard, .transaction, .listen, .unlisten, .notify, .fetch,
      .closeCursor,
      .needless, .unsupported:
      false
    }
  }
}
