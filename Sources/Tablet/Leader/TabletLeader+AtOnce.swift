import Keys
import MVCC
import Mutants
import Schema

/// Statements that need no waiting ("A brief write" on the module's page).
extension TabletLeader {
  /// What a statement writes to one relation.
  private struct Part {
    var relation: TableDescriptor
    var wish: LockTable.Wish
    var evaluated: EvaluatedMutation
  }

  private static let briefBytesMax = 64 << 10

  fileprivate func mutateAtOnce(
    _ mutation: TableMutation, _ context: TransactionContext, entries: ([RowChange]) -> [TableMutation]?
  ) -> MutateAnswer? {
    let known = transactions[context.id]
    guard id != .catalog, handOver == nil, splitting == nil, !tablet.refusesWrites, holdersOfIntents.isEmpty,
      context.isolation == .readCommitted, known?.epoch == context.epoch, known?.isReady(for: context) ?? true,
      let rows = part(mutation, context, of: known), let following = entries(rows.evaluated.result.changes)
    else { return nil }
    var parts = [rows]
    for mutation in following {
      guard let part = part(mutation, context, of: known) else { return nil }
      parts.append(part)
    }
    let byteCount = parts.reduce(0) { $1.evaluated.writes.reduce($0) { $0 + $1.byteCount } }
    guard byteCount <= Self.briefBytesMax, known?.overlay.memoryEstimate ?? 0 <= spillBytes,
      let transaction = openTransaction(context)
    else { return nil }
    return keep(parts, of: context.statement, in: transaction)
  }

  /// Changes nothing, so a part does not see the parts before it: a unique entry that keeps its key meets itself, and fails.
  /// - Returns: nil unless the mutation writes all of its rows, and no other operation is in their way.
  private func part(_ mutation: TableMutation, _ context: TransactionContext, of known: OpenTransaction?) -> Part? {
    guard let store = tablet.store,
      case .success(let evaluator) = evaluator(of: mutation.table, version: mutation.schemaVersion, in: context),
      case .keys(let keys)? = try? evaluator.lockScope(of: mutation), !tablet.hasGivenAway(.points(keys))
    else { return nil }
    let wish = LockTable.Wish(keys: keys, strength: mutation.lockStrength)
    guard locks.isFree(wish, for: known?.owner ?? nextNumber),
      unapplied.lastIndex(of: keys) == 0 || !Rule.briefWritesSeeHotRows.holds
    else { return nil }
    let relation = evaluator.codec.table
    if relation.isIndex, let writes = try? evaluator.blindWrites(ofEntries: mutation, at: keys) {
      return Part(relation: relation, wish: wish, evaluated: EvaluatedMutation(writes: writes, result: .none))
    }
    guard mutation.isCheap, evaluator.hasCheapChecks,
      let evaluated = try? evaluator.evaluate(mutation, reading: store, overlay: known?.overlay.view(of: [])),
      evaluated.writes.count == keys.count
    else { return nil }
    return Part(relation: relation, wish: wish, evaluated: evaluated)
  }

  private func keep(_ parts: [Part], of statement: UInt32, in transaction: OpenTransaction) -> MutateAnswer {
    probe("a statement writes without waiting")
    tablet.ticksUnused = 0
    transaction.lastHeard = now
    (transaction.refusedThrough, transaction.newestStatement) = (statement - 1, statement)
    for part in parts {
      locks.take(free: part.wish, owner: transaction.owner, statement: statement)
      transaction.note(
        writing: part.relation.id, version: part.relation.version, in: part.relation.storage, statement: statement)
      transaction.overlay.put(part.evaluated.writes, statement: statement)
    }
    spillIfLarge(transaction)
    return MutateAnswer(
      result: parts[0].evaluated.result, epoch: transaction.epoch, pendingBytes: transaction.pendingBytes,
      locksRows: transaction.locksRows, contenderCount: locks.waiterCount(on: parts[0].wish.keys), rest: nil)
  }
}

extension OpenTransaction {
  /// Whether a statement can simply be added: all of the transaction is in memory, and nothing runs or has to be taken back.
  fileprivate func isReady(for context: TransactionContext) -> Bool {
    isOpen && !hasSpilled && running.isEmpty && newestStatement == context.lastKept
      && context.statement > refusedThrough && splits.last == context.knownSplit
  }
}

extension TabletReplica {
  /// Carries out a statement of a transaction of this node, with the entries of its table's indexes, if that needs no waiting.
  /// - Parameters:
  ///   - mutation: of a few rows of a table, which it names.
  ///   - entries: what the table's indexes, all of them ready, follow the changes with; nil where that fails.
  /// - Returns: nil where nothing was done. Then `begin` does it, or says what is wrong.
  package func mutateAtOnce(
    _ mutation: TableMutation, _ context: TransactionContext, entries: ([RowChange]) -> [TableMutation]?
  ) -> MutateAnswer? {
    servingLeader?.mutateAtOnce(mutation, context, entries: entries)
  }
}

extension TabletHost {
  /// As `TabletReplica.mutateAtOnce`.
  package func mutateAtOnce(
    _ mutation: TableMutation, in tablet: TabletID, _ context: TransactionContext,
    entries: ([RowChange]) -> [TableMutation]?
  ) -> MutateAnswer? {
    guard let replica = replicas[tablet],
      let answer = replica.mutateAtOnce(mutation, context, entries: entries)
    else { return nil }
    replica.origins.count(environment.node)
    sample(.rows(mutation), in: tablet, context)
    return answer
  }
}
