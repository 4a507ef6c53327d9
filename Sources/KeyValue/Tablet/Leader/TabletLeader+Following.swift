import Expressions
import Keys
import MVCC
import Schema
import Storage
import Values

/// What follows from a whole statement's rows in the indexes and foreign keys of this tablet. The leader never waits for that and
/// reports no broken constraint: the gateway does both, in steps.
extension TabletLeader {
  struct Following {
    /// Entries that come and go.
    var entries: [DocumentWrite] = []
    var indexes: [RowCodec] = []
    /// The keys that the rows refer to.
    var referenced: [[UInt8]] = []
  }

  private static let followingBytesMax = 1 << 20
  private static let invertedRowBytesMax = 32 << 10
  private static let invertedEntriesMax = 10_000

  /// Changes nothing.
  /// - Throws: where the gateway has to do it.
  func follow(_ operation: WriteOperation, reading store: any Store) throws -> Following {
    guard let dependents = dependents(of: operation), let changes = operation.result?.changes,
      case .rows(let mutation) = operation.request.payload
    else { throw SQLError.needsSteps }
    var following = Following()
    for index in dependents.indexes where index.relation.isConcerned(by: mutation.mutation) {
      let entries = try entries(following: changes, in: index, operation, store)
      if entries.isEmpty { continue }
      following.entries += entries
      following.indexes.append(index.relation.codec)
    }
    try require(following.entries.reduce(0) { $0 + $1.byteCount } <= Self.followingBytesMax)
    for parent in dependents.parents where parent.relation.isConcerned(by: mutation.mutation) {
      following.referenced += try keys(referredToBy: changes, in: parent, over: following.entries, operation, store)
    }
    for child in dependents.children where child.relation.isConcerned(by: mutation.mutation) {
      try requireUnreferenced(changes, of: dependents.table, in: child, operation)
    }
    return following
  }

  /// Takes the locks, which are free, and adds the entries to what the operation writes.
  func add(_ following: Following, to operation: WriteOperation) {
    probe("a leader maintains indexes and checks foreign keys")
    let statement = operation.request.transaction?.statement
    let entries = LockTable.Wish(keys: following.entries.map(\.documentKey), strength: .update)
    locks.take(free: entries, owner: operation.owner, statement: statement)
    locks.take(
      free: LockTable.Wish(keys: following.referenced, strength: .keyShare), owner: operation.owner,
      statement: statement)
    operation.result?.changes = []
    guard let transaction = operation.transaction, let statement else {
      return operation.documents += following.entries
    }
    for index in following.indexes {
      transaction.note(
        writing: index.table.id, version: index.table.version, in: index.table.storage, statement: statement)
    }
    transaction.note(locked: following.referenced)
    transaction.overlay.put(following.entries, statement: statement)
  }

  // MARK: Indexes

  private func entries(
    following changes: [RowChange], in index: TableDependents.Link<IndexEntries>, _ operation: WriteOperation,
    _ store: any Store
  ) throws -> [DocumentWrite] {
    let codec = index.relation.codec
    func entry(of row: Row?) throws(SQLError) -> DocumentWrite? {
      guard let row, let entry = try index.rule.entry(for: row) else { return nil }
      return try write(entry)
    }
    func write(_ entry: Row) throws(SQLError) -> DocumentWrite {
      var packed: [UInt8] = []
      try codec.encode(entry, into: &packed)
      return DocumentWrite(documentKey: try codec.table.documentKey(for: entry), packedRow: packed)
    }
    var (gone, writes) = (Set<[UInt8]>(), [DocumentWrite]())
    for change in changes {
      if index.rule.index.isInverted {
        // Taking large values apart would hold up the loop.
        try require([change.old, change.new].allSatisfy { $0?.sizeEstimate ?? 0 <= Self.invertedRowBytesMax })
        let difference = try index.rule.difference(of: change)
        for entry in difference.gone { gone.insert(try codec.table.documentKey(for: entry)) }
        for entry in difference.new { writes.append(try write(entry)) }
        try require(gone.count + writes.count <= Self.invertedEntriesMax)
        continue
      }
      let (old, new) = (try entry(of: change.old), try entry(of: change.new))
      if old?.documentKey == new?.documentKey, old?.packedRow == new?.packedRow { continue }
      if let old { gone.insert(old.documentKey) }
      if let new { writes.append(new) }
    }
    if gone.isEmpty, writes.isEmpty { return [] }
    // Rows may pass a key on among each other. An entry of a plain index has its row's key, and meets no other.
    let fresh = writes.filter { gone.remove($0.documentKey) == nil }
    writes += gone.map { DocumentWrite(documentKey: $0, packedRow: nil) }
    if writes.count > 1 { writes.sort { KeyRange.isLess($0.documentKey, $1.documentKey) } }
    let keys = writes.map(\.documentKey)
    try require(holds(index.relation) && !zip(keys, keys.dropFirst()).contains { $0 == $1 })
    try require(claim(LockTable.Wish(keys: keys, strength: .update), for: operation))
    guard index.rule.index.isUnique else { return writes }
    let context = operation.request.transaction
    for entry in fresh {
      try require(try newestRow(at: entry.documentKey, codec, columns: [], operation, store) == nil)
      guard context?.isolation ?? .readCommitted > .readCommitted, let snapshot = context?.readTime else { continue }
      // The snapshot may have the row that had the key.
      let reader = RowReader(store: store, codec: codec, historyCutoff: .zero)
      try require(
        try unapplied.time(of: entry.documentKey) ?? reader.newestTime(of: entry.documentKey) ?? .zero <= snapshot)
    }
    return writes
  }

  // MARK: Foreign keys

  /// - Parameter entries: what the statement writes to indexes. A table may refer to itself.
  private func keys(
    referredToBy changes: [RowChange], in parent: TableDependents.Link<(key: ForeignKey, keys: ReferencedKeys)>,
    over entries: [DocumentWrite], _ operation: WriteOperation, _ store: any Store
  ) throws -> [[UInt8]] {
    var keys: [[UInt8]] = []
    for change in changes {
      guard let new = change.new else { continue }
      if let old = change.old, old.isEqual(to: new, at: parent.rule.key.columns) { continue }
      if let key = try parent.rule.keys.documentKey(referredToBy: new) { keys.append(key) }
    }
    if keys.isEmpty { return [] }
    if keys.count > 1 { keys = Set(keys).sorted(by: KeyRange.isLess) }
    try require(holds(parent.relation) && claim(LockTable.Wish(keys: keys, strength: .keyShare), for: operation))
    let own = parent.rule.key.referencedTable == operation.request.table?.id ? operation.documents + entries : []
    for key in keys {
      if let written = own.first(where: { $0.documentKey == key }) {
        try require(written.packedRow != nil)
      } else {
        try require(try newestRow(at: key, parent.relation.codec, columns: [], operation, store) != nil)
      }
    }
    return keys
  }

  /// The operation's locks on the keys that go away keep others from referring to them, so the store has every row that does.
  private func requireUnreferenced(
    _ changes: [RowChange], of table: TableDescriptor, in link: TableDependents.Link<ForeignKey>,
    _ operation: WriteOperation
  ) throws {
    let child = link.relation.codec.table
    let gone = GoneKeys(changes, of: link.rule, from: table, in: child)
    if gone.deleted.isEmpty, gone.updated.isEmpty { return }
    // Rows of the same table may refer to a key by what this statement makes of them.
    try require(holds(link.relation) && operation.answeredAfter <= tablet.raft.appliedIndex.raw)
    try require(child.id != table.id || changes.allSatisfy { $0.new == nil })
    let rows = ReferencingRows(child, link.rule, gone.deleted + gone.updated)
    var read: TableRead
    switch try rows.path(in: environment.catalog.current) {
    case .index(let entries, _): read = entries
    case .ranges(let all):
      let ranges = all.subtracting(environment.catalog.current.rangesOfDroppedPartitions(in: child))
      if ranges.isEmpty { return }
      read = TableRead(
        table: child.id, schemaVersion: child.version, selection: .ranges(ranges),
        pipeline: RowPipeline(filter: rows.condition, output: .rows(projection: [], limit: nil)), isOrdered: false)
    }
    read.pipeline.output = .rows(projection: [], limit: 1)
    try require(fewRows(of: read, at: .max, in: operation.request.transaction)?.isEmpty == true)
  }

  // MARK: Looking

  /// Nil also where intents stand for locks, or a bulk write is on its way.
  func dependents(of operation: WriteOperation) -> TableDependents? {
    guard let table = operation.request.table, tablet.ledger.staged.values.allSatisfy({ $0.spill == nil }),
      operation.transaction?.hasSpilled != true, ingesting.isEmpty
    else { return nil }
    return environment.catalog.dependents(of: table.id, version: table.version, in: environment.catalog.current)
  }

  /// Whether this tablet has all of the relation, and its log knows no newer version.
  func holds(_ relation: TableDependents.Relation) -> Bool {
    relation.tablet == id && tablet.isCurrent(relation.codec.table.id, relation.codec.table.version)
  }

  /// Whether the operation could have these locks at once. Its answer then waits for the commits of their last holders.
  func claim(_ wish: LockTable.Wish, for operation: WriteOperation) -> Bool {
    locks.dissolveRanges(meeting: wish)
    guard locks.isFree(wish, for: operation.owner), !tablet.hasGivenAway(.points(wish.keys)) else { return false }
    operation.answeredAfter = max(operation.answeredAfter, unapplied.lastIndex(of: wish.keys))
    return operation.mayWait || operation.answeredAfter == 0
  }

  func newestRow(
    at key: [UInt8], _ codec: RowCodec, columns: [Int]?, _ operation: WriteOperation, _ store: any Store
  ) throws(MVCCError) -> Row? {
    let overlay = overlay(over: [key], of: operation.transaction)
    return try RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: overlay)
      .get(key, at: .max, columns: columns)
  }

  private func require(_ condition: Bool) throws(SQLError) { if !condition { throw .needsSteps } }
}
