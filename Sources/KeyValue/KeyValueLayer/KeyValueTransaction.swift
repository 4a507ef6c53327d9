import Expressions
import Keys
import Operations
import Schema
import Values

/// Knows the tables that a transaction has locked since a plan was made. Each has a new version with the same definition.
package protocol RelationVersions: AnyObject, Sendable {
  func version(of table: TableID, planned: UInt32, in transaction: TransactionID) -> UInt32
}

/// A transaction as operations on keys, in batches. It knows no index, foreign key or trigger.
///
/// After an error the caller rolls back to a mark from before the call, or rolls back the transaction.
package struct KeyValueTransaction: Sendable {
  /// Which rows a lock request looks for.
  package enum Sight: Sendable {
    /// Those of the snapshot. `READ COMMITTED` gets their newest versions; above it, a row that has changed since is error 40001.
    case snapshot
    /// Those that are committed now, at any isolation level.
    case newest
  }

  package let base: any Transaction
  package let deadline: Deadline?
  private let versions: (any RelationVersions)?

  /// - Parameter versions: nil where requests name each relation by its descriptor's version.
  package init(_ base: any Transaction, deadline: Deadline?, versions: (any RelationVersions)? = nil) {
    self.base = base
    self.deadline = deadline
    self.versions = versions
  }

  private func version(_ relation: TableID, _ planned: UInt32) -> UInt32 {
    versions?.version(of: relation, planned: planned, in: base.id) ?? planned
  }

  // MARK: Reads

  /// The rows at some keys in the snapshot, with the transaction's own writes.
  package func get(_ keys: [[UInt8]], in relation: TableDescriptor) async throws(SQLError) -> [[UInt8]: Row] {
    if keys.isEmpty { return [:] }
    let found = try await base.read(
      read(.points(keys.sortedOnce), of: relation), seeing: .snapshot, locking: nil, deadline: deadline)
    return try Self.byKey(try await found.all(), of: relation)
  }

  /// The rows of a range in key order.
  /// - Parameter mark: the scan does not see what the transaction has written since.
  package func scan(
    _ range: KeyRange, of relation: TableDescriptor, through mark: SavepointMark? = nil
  ) async throws(SQLError) -> any RowBatches {
    var read = read(.ranges([range]), of: relation)
    (read.isOrdered, read.ownWritesThrough) = (true, mark)
    return try await base.read(read, seeing: .snapshot, locking: nil, deadline: deadline)
  }

  /// Those of some keys that have a row in the snapshot. It reads no other column: one may be newer than the snapshot.
  package func present(_ keys: [[UInt8]], in relation: TableDescriptor) async throws(SQLError) -> [[UInt8]] {
    if keys.isEmpty { return [] }
    let read = read(.points(keys.sortedOnce), of: relation, columns: relation.keyPositions)
    let rows = try await base.read(read, seeing: .snapshot, locking: nil, deadline: deadline).all()
    return try rows.map { values throws(SQLError) in try relation.documentKey(keyValues: values) }
  }

  // MARK: Locks

  /// Locks the keys that have a row, until the transaction ends.
  /// - Returns: these rows.
  package func lock(
    _ keys: [[UInt8]], in relation: TableDescriptor, _ locking: RowLocking, seeing sight: Sight
  ) async throws(SQLError) -> [[UInt8]: Row] {
    if keys.isEmpty { return [:] }
    let locked = try await base.lock(wish(for: keys, in: relation, locking, sight), deadline: deadline)
    return Dictionary(locked.lazy.map { ($0.key, $0.row) }) { _, last in last }
  }

  /// The same, and says which version each row has.
  /// - Parameter mark: where the command began.
  package func lock(
    _ keys: [[UInt8]], in relation: TableDescriptor, _ given: RowLocking, seeing sight: Sight, since mark: SavepointMark
  ) async throws(SQLError) -> SmallDictionary<[UInt8], LockedRow> {
    if keys.isEmpty { return [:] }
    var locking = given
    locking.tellsVersionsSince = mark
    var found = SmallDictionary<[UInt8], LockedRow>()
    for locked in try await base.lock(wish(for: keys, in: relation, locking, sight), deadline: deadline) {
      found[locked.key] = locked
    }
    return found
  }

  /// Keeps other transactions from deleting the rows that are at these keys now.
  /// - Returns: the keys that have a row.
  package func pin(_ keys: [[UInt8]], in relation: TableDescriptor, _ policy: LockWaitPolicy = .wait)
    async throws(SQLError) -> SmallSet<[UInt8]>
  {
    if keys.isEmpty { return [] }
    let wish = wish(for: keys, in: relation, RowLocking(strength: .keyShare, policy: policy), .newest, wantsRows: false)
    do throws(SQLError) {
      return SmallSet(try await base.lock(wish, deadline: deadline).lazy.map(\.key))
    } catch {
      // A leader keeps a limited number of locks in memory. Writing the rows again as they are also pins them, and can spill.
      guard error.state == .outOfMemory else { throw error }
      let rewrite = TableMutation(
        table: relation.id, schemaVersion: wish.schemaVersion, mutation: .update(.points(wish.keys), filter: nil, []),
        returning: relation.keyPositions.map { .column($0, relation.columns[$0].type) })
      return try Self.keys(of: try await base.write(rewrite, deadline: deadline).returned, in: relation)
    }
  }

  /// The same for keys of a global table, which it reads without a lock at their leader.
  /// - Returns: nil where the caller has to `pin` the keys.
  package func pin(_ keys: [[UInt8]], in relation: TableDescriptor, by locks: ProxyLocks) async throws(SQLError)
    -> SmallSet<[UInt8]>?
  {
    guard try await take(locks) else { return nil }
    let read = read(.points(keys.sortedOnce), of: relation, columns: relation.keyPositions)
    return try Self.keys(
      of: try await base.read(read, seeing: .newest(), locking: nil, deadline: deadline).all(), in: relation)
  }

  /// - Returns: false where no tablet has taken them.
  package func take(_ given: ProxyLocks) async throws(SQLError) -> Bool {
    var locks = given
    locks.held.schemaVersion = version(locks.held.table, locks.held.schemaVersion)
    return try await base.lock(.proxies(locks), deadline: deadline)
  }

  /// As `Transaction.lock(_:probing:deadline:)`.
  package func probe(_ reads: [TableRead], _ probe: KeyProbe) async throws(SQLError) -> [[Row]] {
    try await base.lock(reads.map(current), probing: probe, deadline: deadline)
  }

  // MARK: Writes

  /// One request where the relations lie in one tablet.
  package func write(_ batch: WriteBatch) async throws(SQLError) {
    if batch.isEmpty { return }
    var mutations = batch.mutations
    for place in mutations.indices {
      let own = version(mutations[place].table, mutations[place].schemaVersion)
      // An assignment copies the list.
      if own != mutations[place].schemaVersion { mutations[place].schemaVersion = own }
    }
    try await base.write(inOrder: mutations, deadline: deadline)
  }

  package func mark() -> SavepointMark { base.mark() }

  /// Whether the transaction may have written to a relation after a mark.
  package func hasWritten(to relation: TableID, since mark: SavepointMark) -> Bool {
    base.hasWritten(to: relation, since: mark)
  }

  package func rollback(to mark: SavepointMark) async throws(SQLError) { try await base.rollback(to: mark) }

  package func commit() async throws(SQLError) { try await base.commit(deadline: deadline) }

  // MARK: Requests

  /// A read with a condition or an output of its own, under the version that this transaction's requests name.
  package func current(_ read: TableRead) -> TableRead {
    var read = read
    read.schemaVersion = version(read.table, read.schemaVersion)
    return read
  }

  private func read(_ selection: KeySelection, of relation: TableDescriptor, columns: [Int]? = nil) -> TableRead {
    let all = relation.columns
    let projection = (columns ?? Array(all.indices)).map { Expression.column($0, all[$0].type) }
    return TableRead(
      table: relation.id, schemaVersion: version(relation.id, relation.version), selection: selection,
      pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false)
  }

  private func wish(
    for keys: [[UInt8]], in relation: TableDescriptor, _ locking: RowLocking, _ sight: Sight, wantsRows: Bool = true
  ) -> KeyLock {
    KeyLock(
      keys.sortedOnce, in: relation, version: version(relation.id, relation.version), locking,
      isNewest: sight == .newest, wantsRows: wantsRows)
  }

  /// - Parameter rows: the values of the primary key.
  private static func keys(of rows: [Row], in relation: TableDescriptor) throws(SQLError) -> SmallSet<[UInt8]> {
    var found: SmallSet<[UInt8]> = []
    for row in rows { found.insert(try relation.documentKey(keyValues: row)) }
    return found
  }

  private static func byKey(_ rows: [Row], of relation: TableDescriptor) throws(SQLError) -> [[UInt8]: Row] {
    var found: [[UInt8]: Row] = [:]
    found.reserveCapacity(rows.count)
    for row in rows { found[try relation.documentKey(for: row)] = row }
    return found
  }
}

extension RowBatches {
  /// The rows that are left.
  package func all() async throws(SQLError) -> [Row] {
    if let readyRows { return readyRows }
    guard var rows = try await next() else { return [] }
    while let batch = try await next() { rows += batch }
    return rows
  }
}
