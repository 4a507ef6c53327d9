import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Syntax
import Values

/// The version of the catalog that a statement has read, as long as the statement can run again.
package final class CatalogBasis: Sendable {
  private let state = Mutex<UInt64?>(nil)

  /// Nil once the statement has made a change that no rollback undoes.
  var version: UInt64? {
    get { state.withLock { $0 } }
    set { state.withLock { $0 = newValue } }
  }
}

/// A statement whose change is stale runs again, so that it has the effect of one that began after the other change. Each time
/// another statement has made progress.
extension Definer {
  /// - Returns: the command's tag.
  package func define(_ syntax: StatementSyntax) async throws(SQLError) -> String {
    try requireOwnDatabase(for: syntax)
    let mark = session.openTransaction?.mark() ?? SavepointMark(sequence: 0)
    while true {
      // Until its first change, a transaction with a snapshot sees tables as they were.
      let seesPast =
        session.openTransaction.map { $0.hasOwnCatalog(by: .changesOrSnapshot) && !$0.hasOwnCatalog(by: .changes) }
        ?? false
      let version = seesPast ? 0 : catalog.version
      basis.version = version
      do throws(SQLError) {
        let authorized: Authorized<StatementSyntax>
        do throws(SQLError) { authorized = try authorize(syntax) } catch { throw error.located(in: sourceText) }
        try await awaitOwner(of: syntax)
        return try await attempt(authorized)
      } catch {
        guard error.isStaleChange, basis.version != nil else { throw error }
      }
      try await session.openTransaction?.rollback(to: mark)
      try await dataPlane.awaitCatalog(after: version, on: session.loop)
    }
  }

  /// Waits for another transaction that is changing the statement's table: its outcome decides what the statement finds.
  private func awaitOwner(of syntax: StatementSyntax) async throws(SQLError) {
    let (relation, command): (RelationSyntax, String)
    switch syntax {
    case .alterTable(_, let named, _, _): (relation, command) = (named, "ALTER TABLE")
    case .policy(let policy): (relation, command) = (policy.table, policy.command)
    case .createIndex(let create): (relation, command) = (create.relation, "CREATE INDEX")
    case .rename(let rename) where rename.type != .schema: (relation, command) = (rename.relation, "ALTER TABLE")
    default: return
    }
    // Only an owner may wait. The name of a partition's index may also be that of a relation in a later schema.
    guard partitionIndex(relation) == nil, let object = try target(relation)?.value,
      dataPlane.catalog.holder(of: object.id, besides: session.openTransaction?.id) != nil
    else { return }
    // The end of that transaction makes this change stale.
    try await schemaChanges(command).raiseVersion(of: object.id)
  }
}

extension DataPlane {
  /// Returns when this node's catalog is newer than a version, as the leader's is that has refused a stale change.
  func awaitCatalog(after version: UInt64, on loop: any Loop) async throws(SQLError) {
    while catalog.version <= version {
      guard await loop.sleep(nanoseconds: 1_000_000) else {
        throw SQLError(.queryCanceled, "canceling statement due to user request")
      }
    }
  }
}
