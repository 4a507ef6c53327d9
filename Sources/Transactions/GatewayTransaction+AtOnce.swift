import Keys
import Schema
import Tablet

/// A write of a few free rows whose tablet is led on this loop is one call of its leader, indexes included.
extension GatewayTransaction {
  private static var briefRowsMax: Int { 16 }

  package func mutateAtOnce(_ mutation: TableMutation) -> MutationResult? {
    let catalog = gateway.catalog
    guard options.isolation == .readCommitted, options.readTime == nil, !isHomeRegionOnly,
      let table = catalog.tables[mutation.table],
      let key = Self.firstKey(ofBrief: mutation, of: table), let tablet = catalog.map.tablet(of: key)
    else { return nil }
    let host = router.tablets.host(of: tablet)
    guard host.loop.isCurrent, Self.hasPlainDependents(table, in: catalog), isWritable(table),
      !router.runtime.faults.perturb("send a brief write as a request"),
      let context = nextContext(in: tablet), context.epoch != nil || reshapedParticipants.isEmpty
    else { return nil }
    var asked = mutation
    if !table.indexes.isEmpty { asked.wantsChanges = true }
    let (answer, relations) = host.assumeIsolated { [asked] host in
      var relations = [table]
      let answer = host.mutateAtOnce(asked, in: tablet, context) { changes in
        let entries = try? IndexMaintenance.mutations(following: changes, of: table, in: catalog)
        relations += entries?.compactMap { catalog.tables[$0.table] } ?? []
        return relations.dropFirst().allSatisfy(isWritable) ? entries : nil
      }
      return (answer, relations)
    }
    guard var answer else { return nil }
    state.withLock { state in
      if context.epoch == nil { state.participants[tablet] = catalog.tablets[tablet].map { Participant(tablet: $0) } }
      for relation in relations {
        state.note(writing: relation, by: context.statement)
        state.participants[tablet]?.touch(relation.id, writes: true)
      }
      state.participants[tablet]?.note(answer, of: context.statement)
    }
    if !mutation.wantsChanges { answer.result.changes = [] }
    return answer.result
  }

  /// Nil unless the mutation names a few rows, which keep their keys.
  private static func firstKey(ofBrief mutation: TableMutation, of table: TableDescriptor) -> [UInt8]? {
    guard table.version == mutation.schemaVersion, !table.isIndex, !mutation.hasFoundKeys else { return nil }
    switch mutation.mutation {
    case .insert(let rows, _): return rows.count == 1 ? try? table.documentKey(for: rows[0]) : nil
    case .update(_, _, let assignments) where table.hasKeyColumn(among: assignments): return nil
    case .update(.points(let keys), _, _), .delete(.points(let keys), _):
      return keys.count <= briefRowsMax ? keys.first : nil
    case .update, .delete: return nil
    }
  }

  /// Whether only ready indexes follow a change of the table, and none of them is judged later.
  private static func hasPlainDependents(_ table: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    table.foreignKeys.isEmpty && catalog.referencing(table.id).isEmpty
      && table.indexes.allSatisfy { $0.state == .ready && !$0.deferral.isDeferrable }
  }

  /// Whether no transaction changes the relation, and none has emptied it since this one wrote to it.
  private func isWritable(_ relation: TableDescriptor) -> Bool {
    gateway.blocker(ofWritesTo: relation.id, by: self) == nil
      && state.withLock { $0.storages[relation.id] ?? relation.storage == relation.storage }
  }

  /// Draws the number of a statement.
  /// - Returns: nil where another request may be on its way to the tablet.
  private func nextContext(in tablet: TabletID) -> TransactionContext? {
    state.withLock { state in
      let known = state.participants[tablet].map { (epoch: $0.epoch, lastKept: $0.lastKept, split: $0.splits.last) }
      guard state.phase == .active, !state.changesSchema, state.running.isEmpty, known == nil || known?.epoch != nil
      else { return nil }
      state.statement += 1
      var context = TransactionContext(
        id: id, isolation: .readCommitted, readTime: nil, statement: state.statement, oldestRunning: state.statement,
        lastKept: known?.lastKept ?? 0, epoch: known?.epoch, lockTimeoutMilliseconds: 0)
      context.knownSplit = known?.split
      return context
    }
  }
}
