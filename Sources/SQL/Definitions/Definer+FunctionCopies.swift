import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Defaults, checks, generated columns and indexes hold a copy of the body of a function that they call, and of the defaults of its
/// parameters. When the function changes, they are bound again. As in PostgreSQL, the rows are not checked again, and keep their
/// generated values. An index is built again, which PostgreSQL leaves to the user.
struct FunctionCopies {
  private let id: TableID
  private let hasOtherDefaults: Bool
  private let hasOtherValues: Bool
  /// The tables, partitions and domains whose copies are to be renewed.
  private(set) var holders: [TableID] = []

  /// - Throws: 0A000 where a copy cannot be renewed. Stored values and index entries would no longer follow from it.
  init(of object: TableDescriptor, becoming new: FunctionDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
    id = object.id
    let old = object.function ?? new
    hasOtherDefaults = zip(old.parameters, new.parameters).contains {
      $0.defaultValue != nil && $0.defaultValue != $1.defaultValue
    }
    hasOtherValues = hasOtherDefaults || old.body != new.body || old.isStrict != new.isStrict
    guard
      hasOtherValues || old.isSecurityDefiner != new.isSecurityDefiner || old.searchPath != new.searchPath
        || old.traits.settings != new.traits.settings
    else { return }
    for user in catalog.possibleUsers(of: object) {
      let generated = user.columns.flatMap { column -> [TableID] in
        if case .generated(let value, _)? = column.defaultValue { value.recordedFunctions } else { [] }
      }
      let isComputed = (generated + user.indexes.flatMap(\.recordedFunctions)).contains(id) && user.isTable
      let isFixed =
        isComputed && user.partitioning != nil
        || user.checks.contains { user.scope(of: $0) != nil && isStale($0.expression) }
        || user.domain?.checks.contains { isStale($0.expression) } == true && catalog.firstCast(to: user.id) != nil
      if isFixed, hasOtherValues {
        throw .unsupported(
          "another body or other defaults for a function that the definition of \(user.shownKind) calls",
          hint: "Drop the check, index or generated column first, and add it again afterwards.")
      }
      let defaults =
        user.isTable ? user.visibleColumns.map(\.defaultValue) : user.partition?.ownDefaults.map(\.value) ?? []
      let hasDefault = (defaults + [user.domain?.defaultValue]).contains { staleSQL(of: $0) != nil }
      if hasDefault || isComputed && hasOtherValues
        || (user.domain?.checks ?? user.checks).contains(where: { isStale($0.expression) })
      {
        holders.append(user.id)
      }
    }
  }

  private func isStale(_ expression: Expression) -> Bool {
    guard expression.recordedFunctions.contains(id) else { return false }
    // The session runs the present body of a function that is called by its id.
    return hasOtherDefaults
      || !expression.contains { node in
        guard case .call(.routine, let operands, _) = node, case .constant(.oid(let called), _)? = operands.first else {
          return false
        }
        return called == id.rawValue
      }
  }

  private func staleSQL(of value: DefaultValue?) -> String? {
    if case .expression(let expression, let sql)? = value, isStale(expression) { sql } else { nil }
  }

  /// - Parameter context: with the function as it is now.
  fileprivate func renew(in object: inout TableDescriptor, _ context: BindingContext) throws(SQLError) {
    if var domain = object.domain {
      if case .expression(let old, let sql)? = domain.defaultValue, isStale(old) {
        let builder = DomainBuilder(context: context.rebinding(old), name: object.name)
        domain.defaultValue = try builder.value(context.syntax(of: sql), of: domain.type)
      }
      for (place, check) in domain.checks.enumerated() where isStale(check.expression) {
        let builder = DomainBuilder(context: context.rebinding(check.expression), name: object.name)
        domain.checks[place].expression = try builder.bind(context.syntax(of: check.condition), of: domain)
          .stored
      }
      object.domain = domain
      return
    }
    for (position, column) in context.catalog.shape(of: object).columns.enumerated() where !column.isHidden {
      let isOwn = object.partition?.ownDefaults.contains { $0.column == column.id } ?? true
      guard isOwn, case .expression(let old, let sql)? = column.defaultValue, isStale(old) else { continue }
      let value = try DefaultBuilder(context: context.rebinding(old)).value(context.syntax(of: sql), for: column)
      if let place = object.partition?.ownDefaults.firstIndex(where: { $0.column == column.id }) {
        object.partition?.ownDefaults[place].value = value
      } else {
        object.columns[position].defaultValue = value
      }
    }
    for (position, column) in object.columns.enumerated() where hasOtherValues {
      guard case .generated(let value, let sql)? = column.defaultValue, isStale(value) else { continue }
      object.columns[position].defaultValue = try DefaultBuilder(context: context.rebinding(value))
        .generated(context.syntax(of: sql), for: column, of: object)
    }
    for (place, check) in object.checks.enumerated() where isStale(check.expression) && object.scope(of: check) == nil {
      var binder = try ExpressionBinder(over: object, clause: "check constraints", context.rebinding(check.expression))
      binder.storesRoutines = true
      let condition = try binder.bindCondition(try context.syntax(of: check.condition))
      object.checks[place].expression = binder.stored(condition.leftToSession)
    }
  }

  /// The indexes of a table whose keys or predicates are other ones now.
  fileprivate func renewedIndexes(of table: TableDescriptor, _ context: BindingContext) throws(SQLError)
    -> [RebuiltIndex]
  {
    func renewed(_ old: Expression, _ sql: String, isCondition: Bool) throws(SQLError) -> Expression {
      guard isStale(old) else { return old }
      var binder = try ExpressionBinder(over: table, clause: "index expressions", context.rebinding(old))
      let syntax = try context.syntax(of: sql)
      let bound = isCondition ? try binder.bindCondition(syntax) : try binder.bind(syntax)
      return binder.stored(try context.immutable(bound, in: "index expression", at: nil))
    }
    var all: [RebuiltIndex] = []
    for old in table.indexes where hasOtherValues && old.recordedFunctions.contains(id) {
      var index = old
      for (place, key) in old.keys.enumerated() {
        index.keys[place].expression = try renewed(key.expression, key.sql, isCondition: false)
      }
      index.predicate = try old.predicate.map { own throws(SQLError) in
        IndexPredicate(expression: try renewed(own.expression, own.sql, isCondition: true), sql: own.sql)
      }
      let parts = [old, index].map { own in own.keys.map(\.expression) + [own.predicate?.expression].compactMap { $0 } }
      if !parts[0].elementsEqual(parts[1], by: { $0.isSame(as: $1) }) {
        all.append(RebuiltIndex(index, in: context.catalog))
      }
    }
    return all
  }
}

extension Definer {
  func renew(_ copies: FunctionCopies, _ changes: SchemaChanges) async throws(SQLError) {
    for id in copies.holders {
      var indexes: [RebuiltIndex] = []
      if let table = changes.catalog.tables[id], table.isTable { try await changes.lock(table.id) }
      try await changes.redefine(id) { object throws(SQLError) in
        var context = bindingContext()
        context.isStored = true
        do throws(SQLError) {
          try copies.renew(in: &object, context)
          indexes = try copies.renewedIndexes(of: object, context)
        } catch {
          // A place in the stored SQL is none in the statement.
          throw SQLError(error.state, error.message, hint: error.hint)
        }
      }
      for index in indexes {
        try await changes.change(.alterTable(id, .dropIndex(relation: index.descriptor.relation)))
        try await index.build(on: id, changes)
      }
      if changes.catalog.tables[id]?.domain != nil { try await spread(id, nil, changes) }
    }
  }
}
