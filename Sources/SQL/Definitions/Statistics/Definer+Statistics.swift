import Binder
import CatalogChanges
import Keys
import Schema
import Syntax
import Values

/// What only the statements about statistics objects do.
extension Definer {
  func create(_ syntax: StatisticsSyntax) async throws(SQLError) {
    let changes = try schemaChanges("CREATE STATISTICS")
    let context = bindingContext()
    let table = try table(ofStatistics: syntax.relation)
    let name = RelationSyntax(schema: syntax.names.dropLast().last, name: syntax.names.last ?? "")
    if context.isTemporary(new: name) { return try await noticeNotKept("in pg_temp") }
    let schema = syntax.names.isEmpty ? table.schema : try targetSchema(of: syntax.names)
    if syntax.names.isEmpty, !table.isTemporary { try requireCreation(in: schema) }
    if catalog.hasStatisticsObject(named: name.name, in: schema) {
      let existing = "statistics object \"\(name.name)\" already exists"
      guard syntax.ifNotExists else { throw SQLError(.duplicateObject, existing) }
      return try await skip(existing, .duplicateObject)
    }
    var builder = StatisticsBuilder(on: table, context)
    do { try builder.add(syntax) } catch { throw error.located(in: sourceText) }
    // An object changes no result, so it is no reason to end a migration.
    if let refusal = builder.refusal { return try await noticeNotKept("for this expression: \(refusal.message)") }
    let plain = syntax.names.last ?? catalog.derivedName(of: builder.object, on: table)
    try await changes.change(.createObject(TableDescriptor(builder.auxiliary(named: plain), schema: schema)))
  }

  private func table(ofStatistics relation: RelationSyntax) throws(SQLError) -> TableDescriptor {
    let context = bindingContext()
    try context.requireUsage(ofSchema: relation.schema)
    let object = context.object(relation)
    // Says what is wrong with a name that leads nowhere.
    if object == nil { _ = try context.relation(relation) }
    guard let object, object.isTable || object.partition != nil else {
      throw SQLError(
        .wrongObjectType, "cannot define statistics for relation \"\(relation.name)\"",
        detail: "This operation is not supported for \(object?.kindName ?? "system table")s.")
    }
    try rights.requireOwnership(of: object)
    return object
  }

  private func noticeNotKept(_ circumstance: String) async throws(SQLError) {
    try await notice(SQLError("00000", "statistics objects are not kept \(circumstance)"), .notice)
  }

  /// `ALTER STATISTICS … SET STATISTICS`.
  func changed(_ own: Auxiliary, target: Int) async throws(SQLError) -> Auxiliary {
    let targetMax = 10_000
    guard case .statistics(var object) = own.definition else { return own }
    guard target >= -1 else { throw SQLError(.invalidParameterValue, "statistics target \(target) is too low") }
    if target > targetMax {
      try await notice(SQLError(.invalidParameterValue, "lowering statistics target to \(targetMax)"), .warning)
    }
    object.target = UInt16(exactly: min(target, targetMax))
    return Auxiliary(name: own.name, .statistics(object), needs: own.needs)
  }

  /// The objects that `LIKE … INCLUDING STATISTICS` gives to a new table, each with the comment that it gets.
  func statisticsObjects(copiedBy likes: [TableLikeSyntax]) -> [(object: StatisticsObject, comment: String?)] {
    likes.filter { $0.options.contains(.statistics) }.flatMap { like in
      let all = (try? bindingContext().source(of: like)).map { catalog.statisticsObjects(on: $0.id) } ?? []
      return all.compactMap { own in
        own.statisticsObject.map { ($0, like.options.contains(.comments) ? own.comments[.whole] : nil) }
      }
    }
  }
}

extension CatalogSnapshot {
  fileprivate func hasStatisticsObject(named name: String, in schema: String) -> Bool {
    auxiliaries.contains { $0.schema == schema && $0.own.kind == .statistics && $0.own.name == name }
  }

  func derivedName(of object: StatisticsObject, on table: TableDescriptor) -> String {
    DerivedName.of(table.name, object.columns + object.expressions.map { _ in "expr" }, "stat") {
      hasStatisticsObject(named: $0, in: table.schema)
    }
  }
}
