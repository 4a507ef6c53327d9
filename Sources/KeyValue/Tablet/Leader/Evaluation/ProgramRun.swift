import Keys
import MVCC
import Operations
import Raft
import Schema
import Storage
import Values

/// One run of a request's program at a leader. It collects the program's locks and writes, and takes none before `keep`.
final class ProgramRun: LocalTransaction {
  let catalog: CatalogSnapshot
  private let evaluation: Evaluation
  private let operation: WriteOperation
  private var writes: [DocumentWrite] = []
  /// The relation of each of these.
  private var relations: [TableID] = []
  private var byteCount = 0
  /// Where each key is in `writes`. Made when the program first looks at a key among many.
  private var places: [[UInt8]: Int]?
  private var lockRequests: [LockRequest] = []
  /// The keys that it locks for their own sake.
  private var locked: [[UInt8]] = []
  private var written: [RowCodec] = []
  private var lastTarget: WriteTarget?

  private static let (bytesMax, writesMax, fewWrites) = (1 << 20, 10_000, 16)

  /// Nil where intents stand for locks, or a bulk write is on its way: the lock table does not tell then who holds a key.
  init?(_ operation: WriteOperation, _ evaluation: Evaluation) {
    let leader = evaluation.leader
    guard leader.tablet.ledger.staged.values.allSatisfy({ $0.spill == nil }), operation.transaction?.hasSpilled != true,
      leader.ingesting.isEmpty
    else { return nil }
    self.operation = operation
    self.evaluation = evaluation
    catalog = leader.environment.catalog.current
  }

  private var leader: TabletLeader { evaluation.leader }
  private var store: any Store { evaluation.store }
  private var context: TransactionContext? { evaluation.context }

  func lock(_ keys: [[UInt8]], in relation: TableDescriptor, _ locking: RowLocking, columns: [Int]?) throws(SQLError)
    -> [Row?]
  {
    let target = try target(of: relation.id, version: relation.version)
    try require(KeySelection.points(keys).isWithin(target.bounds))
    try claim(keys, locking.strength, isRead: true)
    try requireUnchanged(keys, target)
    let rows = try rows(at: keys, target.codec, columns: columns)
    // A serializable transaction's locks stand for what it has read.
    let held =
      context?.isolation == .serializable
      ? keys : locking.policy == .waitOnly ? [] : zip(keys, rows).compactMap { $1 == nil ? nil : $0 }
    if !held.isEmpty {
      lockRequests.append(LockRequest(keys: held, strength: locking.policy == .waitOnly ? .keyShare : locking.strength))
      locked += held
    }
    return rows
  }

  func read(_ read: TableRead) throws(SQLError) -> [Row] {
    let ranges = read.selection.asRanges
    try require(!(operation.documents + writes).contains { ranges.contains($0.documentKey) })
    let unapplied = ranges.flatMap(leader.unapplied.keys)
    if unapplied.isEmpty { return try declining { () throws(Obstacle) in try evaluation.fewRows(of: read, at: .max) } }
    let target = try target(of: read.table, version: read.schemaVersion)
    try require(operation.transaction?.overlay.isEmpty != false)
    try require(read.selection.isWithin(target.bounds) && !leader.tablet.hasGivenAway(read.selection))
    operation.answeredAfter = max(operation.answeredAfter, leader.unapplied.lastIndex(of: unapplied))
    var overlay = TransactionOverlay()
    overlay.put(Array(leader.unapplied.documents(among: unapplied).values), statement: 0)
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: .zero, overlay: overlay.view(of: ranges))
    guard let rows = target.fewRows(of: read, reading: reader, at: .max) else { throw .needsSteps }
    return rows
  }

  func write(_ mutation: TableMutation) throws(SQLError) {
    let target = try target(of: mutation.table, version: mutation.schemaVersion)
    var blind = mutation
    blind.isBlind = true
    var skipsTaken = false
    switch mutation.mutation {
    case .insert(_, .doNothing): skipsTaken = true
    case .insert(_, .fail): break
    case .delete(.points, nil) where mutation.isBlind: break
    case .insert, .update, .delete: throw .needsSteps
    }
    // A row that is written twice counts twice.
    guard let made = try? target.evaluate(blind, reading: store), made.writes.count == made.result.affectedCount
    else {
      throw .needsSteps
    }
    var (documents, keys) = (made.writes, made.writes.map(\.documentKey))
    try claim(keys, mutation.lockStrength, isRead: false)
    if !mutation.isBlind {
      try requireUnchanged(keys, target)
      let taken = try rows(at: keys, target.codec, columns: [])
      if taken.contains(where: { $0 != nil }) {
        try require(skipsTaken)
        documents = zip(documents, taken).compactMap { $1 == nil ? $0 : nil }
        keys = documents.map(\.documentKey)
      }
    }
    lockRequests.append(LockRequest(keys: keys, strength: mutation.lockStrength))
    if mutation.table == operation.request.table?.id { try require(operation.documents.isEmpty) }
    let mayRepeat = written.contains { $0.table.id == mutation.table }
    if !mayRepeat, !documents.isEmpty { written.append(target.codec) }
    if catalog.recordsSteps(of: target.codec.table) { operation.request.recordSteps(of: mutation, in: &documents) }
    for document in documents { add(document, of: mutation.table, mayRepeat: mayRepeat) }
    try require(byteCount <= Self.bytesMax && writes.count <= Self.writesMax)
  }

  /// Takes the locks, which are free, and adds the writes to those of the request.
  func keep() {
    for wanted in lockRequests { evaluation.take(free: wanted, mayBeRange: false) }
    if operation.onlyHolds {
      // What is left are the keys that only the step has locked.
      operation.evaluatedKeys.removeAll(where: Set(lockRequests.flatMap(\.keys)).contains)
    }
    operation.lockedByProgram = locked
    guard let transaction = operation.transaction else { return operation.documents += writes }
    transaction.note(locked: locked.filter { place(of: $0) == nil })
    for table in written.map(\.table) {
      let own = written.count == 1 ? writes : zip(writes, relations).compactMap { $1 == table.id ? $0 : nil }
      evaluation.keep(own, of: table.id, version: table.version, in: table.storage)
    }
  }

  // MARK: Own writes

  private func place(of key: [UInt8]) -> Int? {
    if places == nil, writes.count <= Self.fewWrites { return writes.firstIndex { $0.documentKey == key } }
    if places == nil { places = Dictionary(uniqueKeysWithValues: zip(writes.map(\.documentKey), 0...)) }
    return places?[key]
  }

  private func add(_ document: DocumentWrite, of relation: TableID, mayRepeat: Bool) {
    byteCount += document.byteCount
    if mayRepeat, let place = place(of: document.documentKey) {
      let earlier = exchange(&writes[place], with: document)
      writes[place].replace(earlier, tellsDeletes: leader.tellsDeletes)
      return
    }
    places?[document.documentKey] = writes.count
    writes.append(document)
    if context != nil { relations.append(relation) }
  }

  private func rows(at keys: [[UInt8]], _ codec: RowCodec, columns: [Int]?) throws(SQLError) -> [Row?] {
    func reader(over overlay: OverlayView?) -> RowReader {
      RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: overlay)
    }
    let stored = evaluation.reader(of: keys, codec)
    let isOfStep = codec.table.id == operation.request.table?.id
    return try keys.map { key throws(SQLError) in
      let own =
        place(of: key).map { writes[$0] } ?? (isOfStep ? operation.documents.first { $0.documentKey == key } : nil)
      do {
        return try (own.map { reader(over: OverlayView().over([key: $0])) } ?? stored).get(
          key, at: .max, columns: columns)
      } catch { throw .needsSteps }
    }
  }

  // MARK: Declining

  private func target(of id: TableID, version: UInt32) throws(SQLError) -> WriteTarget {
    if let last = lastTarget, last.codec.table.id == id, last.codec.table.version == version { return last }
    let found = try declining { () throws(Obstacle) in try evaluation.target(id, version: version) }
    lastTarget = found
    return found
  }

  /// The request must be able to have these locks at once. Its answer then waits for the commits of their last holders.
  private func claim(_ keys: [[UInt8]], _ strength: RowLockStrength, isRead: Bool) throws(SQLError) {
    try declining { () throws(Obstacle) in try evaluation.admit(keys, isRead: isRead) }
    let wanted = LockRequest(keys: keys, strength: strength)
    while !evaluation.areFree(wanted) {
      let holders = leader.locks.holders(against: wanted, for: operation.owner)?.owners ?? []
      // Only locks for which no operation waits: that one would run in the middle of this program.
      try require(leader.handOn(from: holders.filter { !leader.locks.isAwaited($0) }))
    }
    operation.answeredAfter = max(operation.answeredAfter, leader.unapplied.lastIndex(of: keys))
  }

  /// Above `READ COMMITTED`, the newest versions have to be those of the snapshot.
  private func requireUnchanged(_ keys: [[UInt8]], _ target: WriteTarget) throws(SQLError) {
    guard let context, context.isolation > .readCommitted else { return }
    try require(context.readTime != nil)
    try declining { () throws(Obstacle) in try evaluation.requireUnchanged(keys, target) }
  }

  /// Whatever is in a program's way, the leader declines its request.
  @inline(__always)
  private func declining<Value>(_ step: () throws(Obstacle) -> Value) throws(SQLError) -> Value {
    do { return try step() } catch { throw .needsSteps }
  }

  private func require(_ condition: Bool) throws(SQLError) { if !condition { throw .needsSteps } }
}
