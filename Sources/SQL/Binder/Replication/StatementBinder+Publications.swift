import Keys
import Plan
import Schema
import Values

extension StatementBinder {
  /// Refuses updates and deletes that a subscriber could not follow.
  func requireReplicaIdentities(of body: BoundStatement.Body) {
    if context.skipsTriggers || isExplaining || context.catalog.tables.ids(.publication).isEmpty { return }
    for part in changes.compactMap({ if case .change(let part) = $0.rows { part } else { nil } }) + [body] {
      if case .insert(let plan) = part, case .update = plan.onConflict { require(.update, of: plan.table) }
      guard case .change(let plan) = part else { continue }
      for clause in plan.clauses {
        if case .update = clause.action { require(.update, of: plan.table) }
        if case .delete = clause.action { require(.delete, of: plan.table) }
      }
    }
  }

  /// The plan does not tell which partitions will change. The stream has whole old rows for those that lack an identity.
  private func require(_ action: PublicationDescriptor.Actions, of table: TableDescriptor) {
    let catalog = context.catalog
    let leaves = table.isDivided ? catalog.partitions(of: table).filter { !$0.isDivided } : [table]
    var first: SQLError?
    for leaf in leaves {
      guard let refusal = catalog.refusal(to: action, leaf) else { return }
      first = first ?? refusal
    }
    if let first { context.refuse(first) }
  }
}

extension CatalogSnapshot {
  fileprivate func refusal(to action: PublicationDescriptor.Actions, _ table: TableDescriptor) -> SQLError? {
    let uses = publications.compactMap { published(table, by: $0) }.filter { $0.actions.contains(action) }
    if uses.isEmpty { return nil }
    let (verb, plural, gerund) =
      action == .update ? ("update", "updates", "updating") : ("delete from", "deletes", "deleting from")
    let (message, identity) = ("cannot \(verb) table \"\(table.name)\"", identityColumns(of: table))
    for member in uses.compactMap(\.member) {
      guard member.filterColumns.allSatisfy((identity ?? []).contains) else {
        return SQLError(
          .invalidColumnReference, message,
          detail: "Column used in the publication WHERE expression is not part of the replica identity.")
      }
      if let columns = member.columns,
        table.traits.replicaIdentity == .full || !(identity ?? []).allSatisfy(columns.contains)
      {
        return SQLError(
          .invalidColumnReference, message,
          detail: "Column list used by the publication does not cover the replica identity.")
      }
    }
    guard identity == nil else { return nil }
    return SQLError(
      .objectNotInPrerequisiteState, "\(message) because it does not have a replica identity and publishes \(plural)",
      hint: "To enable \(gerund) the table, set REPLICA IDENTITY using ALTER TABLE.")
  }
}
