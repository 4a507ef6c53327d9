import Expressions
import Keys
import MVCC
import Mutants
import Schema
import Storage
import Values

/// A request that is all of a statement: the leader carries out all of it, or declines ("A whole statement" on the module's page).
extension TabletLeader {
  /// Comes before the locks. For `ON CONFLICT` it finds out which rows these are.
  func admit(_ operation: WriteOperation) -> Bool {
    guard let whole = operation.request.whole, !whole.isTooLong, id != .catalog,
      environment.catalog.current.version >= whole.catalogVersion
    else { return false }
    guard case .arbiters? = whole.lookup, case .rows(let mutation) = operation.request.payload else { return true }
    operation.upsert = mutation
    return resolveConflicts(of: operation)
  }

  func fitsOneTurn(_ operation: WriteOperation, rowCount: Int) -> Bool {
    let settings = environment.settings
    let unslicedMax = operation.transaction == nil ? settings.evaluatedKeysMax : settings.slicedKeysMax
    return rowCount <= MutateRequest.Whole.rowsMax && (operation.isInsert || rowCount <= unslicedMax)
  }

  /// Whether an operation could not be answered in this turn.
  func wouldWait(_ wish: LockTable.Wish, for operation: WriteOperation) -> Bool {
    guard let transaction = operation.transaction, transaction.overlay.memoryEstimate <= spillBytes,
      locks.isFree(wish, for: operation.owner), operation.answeredAfter == 0
    else { return true }
    return unapplied.lastIndex(of: wish.keys) > 0 && Rule.briefWritesSeeHotRows.holds
  }

  /// Leaves the statement to its gateway. A transaction remembers that answer, so that no copy of the request runs later.
  func decline(_ operation: WriteOperation) {
    probe("a leader leaves a statement to its gateway")
    (operation.documents, operation.result, operation.rest) = ([], nil, .whole)
    guard operation.mayWait else { return complete(operation, .notReady) }
    guard let transaction = operation.transaction else { return complete(operation, .failed(.needsSteps)) }
    var granted: [LockTable.RequestNumber] = []
    if let statement = operation.request.transaction?.statement, statement == transaction.newestStatement,
      !transaction.hasSpilled
    {
      granted = locks.release(operation.owner, takenAfter: statement - 1)
    }
    completeInOrder(operation, operation.answer)
    run(granted)
  }

  // MARK: Rows by an index

  /// The request with the keys to which its index leads, as of a safe time.
  func restricted(_ request: MutateRequest, toRowsOf entries: TableRead, at time: HybridTime) -> MutateRequest {
    var request = request
    let catalog = environment.catalog.current
    if let (id, version) = request.table,
      let table = environment.catalog.dependents(of: id, version: version, in: catalog),
      let found = fewRows(of: entries, at: time, in: request.transaction),
      let keys = try? found.map({ try table.table.documentKey(keyValues: $0) })
    {
      request.payload = request.payload.restricted(to: .points(keys.sorted(by: KeyRange.isLess)))
    } else {
      request.whole?.isTooLong = true
    }
    return request
  }

  /// The rows of a read, if the loop can find them all in a moment.
  func fewRows(of read: TableRead, at time: HybridTime, in context: TransactionContext?) -> [Row]? {
    guard case .success(let evaluator) = evaluator(of: read.table, version: read.schemaVersion, in: context),
      read.selection.isWithin(evaluator.bounds), !tablet.hasGivenAway(read.selection),
      let reader = reader(of: read.selection, evaluator.codec, at: time, for: context)
    else { return nil }
    return ReadExecutor(reader: reader, bounds: evaluator.bounds, context: tablet.evaluationContext)
      .fewRows(of: read, at: time)
  }

  // MARK: ON CONFLICT

  /// Makes an insert of an upsert, whose conflicts are those of the primary key: a row that meets a stored one gets that one's
  /// key, or is left out.
  /// - Returns: false where a transaction is changing one of the entries, or where the insert would mean something else.
  private func resolveConflicts(of operation: WriteOperation) -> Bool {
    guard var mutation = operation.upsert, case .insert(let proposed, var action) = mutation.mutation,
      case .arbiters(let arbiters, let hasPrimaryKey)? = operation.request.whole?.lookup,
      let dependents = dependents(of: operation), let store = tablet.store,
      case .success(let evaluator) = evaluator(
        of: mutation.table, version: mutation.schemaVersion, in: operation.request.transaction)
    else { return false }
    let indexes = dependents.indexes.filter { arbiters.contains($0.rule.index.relation) }
    guard indexes.count == arbiters.count, indexes.allSatisfy({ holds($0.relation) }) else { return false }
    let updates = if case .update = action { true } else { false }
    let keyPositions = dependents.table.keyPositions
    var rows: [Row] = []
    do {
      for var row in proposed {
        if let entry = try indexes.compactMap({ try storedEntry(like: row, in: $0, operation, store) }).first {
          guard updates else { continue }
          // An entry ends with the primary key and the tie.
          for (position, value) in zip(keyPositions, entry.dropLast().suffix(keyPositions.count)) {
            row[position] = value
          }
        } else if updates {
          let key = try dependents.table.documentKey(for: row)
          if try newestRow(at: key, evaluator.codec, columns: [], operation, store) != nil { return false }
        }
        rows.append(row)
      }
    } catch {
      return false
    }
    if !updates, !hasPrimaryKey { action = .fail }
    mutation.mutation = .insert(rows: rows, onConflict: action)
    operation.request.payload = .rows(mutation)
    return true
  }

  /// After a wait: whether the indexes still lead to the rows that the operation has locked.
  func meetsSameRows(_ operation: WriteOperation) -> Bool {
    guard resolveConflicts(of: operation), case .rows(let mutation) = operation.request.payload,
      case .points(let keys) = mutation.keys(in: environment.catalog.current)
    else { return false }
    return Set(keys) == Set(operation.keys)
  }

  private func storedEntry(
    like row: Row, in index: TableDependents.Link<IndexEntries>, _ operation: WriteOperation, _ store: any Store
  ) throws -> Row? {
    guard let entry = try index.rule.entry(for: row), case .bytes(let tie)? = entry.last, tie.isEmpty else {
      return nil
    }
    let key = try index.relation.codec.table.documentKey(for: entry)
    guard claim(LockTable.Wish(keys: [key], strength: .keyShare), for: operation) else { throw SQLError.needsSteps }
    return try newestRow(at: key, index.relation.codec, columns: nil, operation, store)
  }
}

extension ReadExecutor {
  /// Nil where the read has many rows, looks at many versions, or fails.
  func fewRows(of read: TableRead, at time: HybridTime) -> [Row]? {
    var limits = BatchLimits()
    (limits.rowsMax, limits.versionsInAllMax) = (MutateRequest.Whole.rowsMax, 2_000)
    guard read.pipeline.isCheap, let batch = try? execute(read, at: time, limits: limits), batch.resume == nil,
      (try? reader.requireUncollected(at: time)) != nil
    else { return nil }
    return batch.rows
  }
}

extension SQLError {
  /// The answer to a write of its own that the leader declines. Like a long wait, it makes the gateway begin a transaction.
  static var needsSteps: SQLError { SQLError(.lockNotAvailable, "the statement takes several steps") }
}
