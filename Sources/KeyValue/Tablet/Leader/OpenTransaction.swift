import Coding
import Keys
import MVCC
import Mutants
import Operations
import Schema
import Storage
import Values

/// A transaction as the leader of one of its tablets has it in memory: its locks, what it has written and not committed,
/// and the answers that its gateway may have lost.
///
/// A leader that hands over passes it on; one that fails takes it along. What must survive that is staged first
/// (`TransactionLedger`).
final class OpenTransaction {
  enum State {
    /// Statements may come.
    case open
    /// Its pieces are on their way through the log.
    case staging(StepOperation)
    /// Everything is staged; only the decision is missing.
    case prepared
    /// The commit is on its way through the log.
    case committing(StepOperation)
  }

  let id: TransactionID
  /// Names it in the lock table.
  let owner: LockTable.Owner
  /// Told to the gateway with the first answer; a request with another one belongs to a leader before this one.
  /// 0 is nobody's: it was silent for too long, or was adopted from a leader before, and cannot be committed any more
  /// where its commit is decided.
  private(set) var epoch: UInt64
  var state: State
  var overlay = TransactionOverlay()
  /// How it has ended rows of each relation. Nil where another leader has run a part of it.
  private var ends: SmallDictionary<StorageID, SmallSet<RowFate>>? = [:]
  /// Grows when a statement writes, or is taken back.
  var changeCount = 0
  /// Keys that a statement locked and did not write. A later one may have.
  private var onlyLocked = LockedKeys()
  /// What is still to be staged, first piece first; nil before `prepare`.
  var pieces: [StagedPiece]?
  /// Of the request that has begun its prepare.
  var binding: PrepareBinding?
  /// Monotonic nanoseconds.
  var lastHeard: UInt64
  /// Statements up to this one were undone while requests of them may still be on their way.
  var refusedThrough: UInt32 = 0
  /// The latest statement that has come.
  var newestStatement: UInt32 = 0
  /// What was answered, by request, as long as the gateway may ask again.
  private var answers: [RequestID: MutateAnswer] = [:]
  /// Requests that run or wait.
  var running: [RequestID: WriteOperation] = [:]
  /// Whether something of it was brought to the store, or is on its way (`TabletLeader+Spill`).
  var hasSpilled = false
  /// Bytes of keys and rows that were.
  var spilledBytes = 0
  var earlyParts = EarlyParts()
  /// Set from its first write of rows that came before their parents. Until it ends, it neither spills nor goes to another leader.
  var pin: (statement: UInt32, bytesMax: Int)?
  /// The keys of the rows that have only passed through. No entry of the log may have them.
  var omittedKeys: Set<[UInt8]> = []
  /// The last statement that has such writes and counts.
  private var spilledThrough: UInt32 = 0
  /// Statements that were taken back when something of them was in the store already.
  private(set) var dropped: [ClosedRange<UInt32>] = []
  /// Statements that are answered once less of the transaction is in memory.
  var heldBack: [WriteOperation] = []
  /// The gateway has its answers of all requests before.
  var floor: UInt64 = 0
  /// What it has written, by where the relations' rows lie.
  private(set) var written: SmallDictionary<StorageID, RelationWrites> = [:]
  /// The tablets that splits gave parts of it to, ascending. This tablet is the first of them if it got its part that way.
  var splits: [TabletID] = []

  init(id: TransactionID, owner: LockTable.Owner, epoch: UInt64, state: State, now: UInt64) {
    self.id = id
    self.owner = owner
    self.epoch = epoch
    self.state = state
    lastHeard = now
  }

  func add(_ writes: [DocumentWrite], statement: UInt32, tellsDeletes: Bool) {
    for write in writes where write.fate != .kept {
      ends?.change(StorageID(startOf: write.documentKey), default: []) { $0.insert(write.fate) }
    }
    overlay.put(writes, statement: statement, tellsDeletes: tellsDeletes)
  }

  /// Whether an earlier write could give one of these another fate. They are of one relation.
  func mayChangeFates(of writes: [DocumentWrite]) -> Bool {
    guard let ends, let first = writes.first else { return !writes.isEmpty }
    return ends[StorageID(startOf: first.documentKey)]?.contains { end in writes.contains { $0.fate != end } } ?? false
  }

  /// From now on nobody can make this leader commit it.
  func disown() { epoch = 0 }

  /// Whether its writes must not be logged as they are.
  var isPinned: Bool { pin != nil && isOpen }

  var isOpen: Bool { if case .open = state { true } else { false } }

  /// Bytes that a commit would write.
  var pendingBytes: Int { overlay.committedBytes + spilledBytes }

  /// The oldest writes in memory, about to be brought to the store.
  func beginSpill(bytesMax: Int) -> [(statement: UInt32, write: DocumentWrite)] {
    let taken = overlay.beginLeaving(bytesMax: bytesMax)
    guard let last = taken.last else { return [] }
    hasSpilled = true
    spilledThrough = last.statement
    return taken
  }

  /// A statement has written rows of a version of a relation.
  func note(writing relation: TableID, version: UInt32, in storage: StorageID, statement: UInt32) {
    var noted = written[storage] ?? RelationWrites(relation: relation, oldestVersion: version, since: statement)
    // The transaction has attached and detached a table, whose index is another relation now.
    if noted.relation != relation { (noted.relation, noted.oldestVersion) = (relation, version) }
    noted.oldestVersion = min(noted.oldestVersion, version)
    noted.since = min(noted.since, statement)
    written[storage] = noted
  }

  /// The transaction has changed the relation itself: what it wrote before is right under the new version.
  func adopt(_ version: UInt32, of relation: TableID) {
    for (storage, noted) in written where noted.relation == relation {
      written[storage]?.oldestVersion = max(noted.oldestVersion, version)
    }
  }

  /// Takes back what statements after `statement` wrote. None up to `last` will write any more.
  func rollBack(to statement: UInt32, through last: UInt32) {
    overlay.rollBack(to: statement)
    if let pin, pin.statement > statement { self.pin = nil }
    written.removeAll { $0.value.since > statement }
    if spilledThrough > statement {
      dropped.drop(after: statement, through: last)
      spilledThrough = statement
    }
  }

  /// Whether there are rows that it locked and, as far as is known, did not write.
  var locksRows: Bool { !onlyLocked.isEmpty }

  /// Bytes of the keys of these rows.
  var lockedKeyBytes: Int { onlyLocked.byteCount }

  /// Notes which of the rows that a statement has locked it did not write.
  func note(locked keys: [[UInt8]], written documents: [DocumentWrite]) {
    // Nearly always all of them.
    if keys.count == documents.count { return }
    if documents.isEmpty { return onlyLocked.add(keys) }
    let written = Set(documents.map { HashedKey($0.documentKey) })
    onlyLocked.add(keys.filter { !written.contains(HashedKey($0)) })
  }

  /// A statement has locked rows that it does not write.
  func note(locked keys: [[UInt8]]) { onlyLocked.add(keys) }

  /// Some locks were given back.
  func forgetLocks(on keys: [[UInt8]]) { onlyLocked.remove(keys) }

  /// The locks that protect rows which the transaction did not write, in key order.
  func locksToStage(_ locks: LockTable) -> [StagedLock] {
    onlyLocked.sorted.compactMap { key in
      overlay.contains(key) ? nil : locks.strength(of: owner, on: key).map { StagedLock(key: key, strength: $0) }
    }
  }

  /// A statement has come by a call on the leader's loop. So the gateway has the answers to all earlier requests.
  func noteCall(_ statement: UInt32, at now: UInt64) {
    precondition(statement > newestStatement, "statement \(statement) of \(id) comes behind \(newestStatement)")
    newestStatement = statement
    refusedThrough = max(refusedThrough, statement - 1)
    lastHeard = now
    changeCount += 1
    if !answers.isEmpty { answers = [:] }
  }

  var answerCount: Int { answers.count }

  func answer(to request: RequestID) -> MutateAnswer? { answers[request] }

  func remember(_ answer: MutateAnswer, of request: RequestID, floor: UInt64) {
    if answers.count > 8 { answers = answers.filter { $0.key.sequence >= floor } }
    answers[request] = answer
  }
}

// MARK: - At a split

extension OpenTransaction {
  /// What the new tablet gets: the same epoch and statements, and the writes of its keys. Answers stay here, since a gateway
  /// repeats a request only to the tablet that it was made for.
  func part(givenBy cut: TabletCut) -> OpenTransaction {
    let part = OpenTransaction(id: id, owner: owner, epoch: epoch, state: .open, now: lastHeard)
    (part.overlay, part.ends) = (overlay.part(in: cut.given), ends)
    part.pin = pin
    part.onlyLocked = onlyLocked.filter { cut.gives(lockOn: $0) }
    (part.refusedThrough, part.newestStatement, part.floor) = (refusedThrough, newestStatement, floor)
    (part.hasSpilled, part.spilledBytes, part.spilledThrough) = (hasSpilled, spilledBytes, spilledThrough)
    (part.dropped, part.written, part.splits) = (dropped, written, [cut.child])
    return part
  }

  /// Drops what the new tablet has got.
  func divide(by cut: TabletCut) {
    overlay = overlay.part(in: cut.kept)
    onlyLocked = onlyLocked.filter { cut.keeps(lockOn: $0) }
    splits.append(cut.child)
  }
}

// MARK: - On its way to the next leader

extension OpenTransaction {
  /// Whether no statement of it runs, and no prepare is half done.
  var isAtRest: Bool {
    switch state {
    case .open: running.isEmpty && pieces == nil
    case .staging: epoch == 0
    case .prepared, .committing: true
    }
  }

  /// About how many bytes the answers take that its gateway may still ask for.
  var answerBytes: Int {
    answers.reduce(0) { $0 + ($1.key.sequence >= floor ? $1.value.result.sizeEstimate : 0) }
  }
}

// MARK: The record of a leadership transfer

extension OpenTransaction {
  /// Of a transaction that is not open any more, the ledger has the writes.
  func write(to writer: inout ByteWriter, now: UInt64) {
    writer.write(id)
    writer.writeVarint(epoch)
    writer.write(isOpen)
    // How long its gateway has been silent.
    writer.writeVarint(now - min(now, lastHeard))
    writer.writeArray(written.sorted { $0.key < $1.key }) { writer, entry in
      let (storage, noted) = entry
      for number in [storage.table, storage.index, noted.relation.rawValue, noted.oldestVersion, noted.since] {
        writer.writeVarint(UInt64(number))
      }
    }
    guard isOpen else { return }
    overlay.write(to: &writer)
    writer.writeArray(onlyLocked.sorted) { $0.write($1) }
    for number in [refusedThrough, newestStatement, spilledThrough] { writer.writeVarint(UInt64(number)) }
    writer.write(hasSpilled)
    writer.writeCount(spilledBytes)
    writer.write(dropped)
    writer.writeVarint(floor)
    writer.writeArray(answers.filter { $0.key.sequence >= floor }.sorted { $0.key < $1.key }) { writer, entry in
      writer.writeFixed(entry.key.client)
      writer.writeVarint(entry.key.sequence)
      writer.write(entry.value)
    }
  }

  convenience init(from reader: inout ByteReader, owner: LockTable.Owner, now: UInt64) throws(CodingError) {
    let (id, epoch, isOpen) = (try reader.read(TransactionID.self), try reader.readVarint(), try reader.readBool())
    self.init(id: id, owner: owner, epoch: epoch, state: isOpen ? .open : .prepared, now: now)
    lastHeard -= min(now, try reader.readVarint())
    for _ in 0..<(try reader.readCount(minimumSize: 5)) {
      let storage = StorageID(table: try reader.readNarrow(), index: try reader.readNarrow())
      written[storage] = RelationWrites(
        relation: TableID(try reader.readNarrow()), oldestVersion: try reader.readNarrow(),
        since: try reader.readNarrow())
    }
    guard isOpen else { return }
    (overlay, ends) = (try TransactionOverlay(from: &reader), nil)
    onlyLocked = LockedKeys(try reader.readArray { reader throws(CodingError) in try reader.readBytes() })
    refusedThrough = try reader.readNarrow()
    newestStatement = try reader.readNarrow()
    spilledThrough = try reader.readNarrow()
    hasSpilled = try reader.readBool()
    spilledBytes = try reader.readNarrow()
    dropped = try reader.readStatementRanges()
    floor = try reader.readVarint()
    for _ in 0..<(try reader.readCount(minimumSize: 10)) {
      let request = RequestID(client: try reader.readFixed(), sequence: try reader.readVarint())
      answers[request] = try reader.readMutateAnswer()
    }
  }
}

extension TabletLeader {
  /// What `inherit` reads: the transactions with their locks, then the splits of those that have any.
  /// - Returns: nil where a transaction is pinned, or that is too long. Keys may be longer than `fitsHandOver` estimates.
  func record(of handed: [HandedTransaction]) -> [UInt8]? {
    if handed.contains(where: \.transaction.isPinned) { return nil }
    var writer = ByteWriter()
    writer.writeArray(handed) { writer, handed in
      handed.transaction.write(to: &writer, now: now)
      writer.writeArray(handed.grants) { writer, grant in
        writer.write(grant.key)
        writer.write(grant.strength.rawValue)
        writer.writeOptional(grant.statement) { $0.writeVarint(UInt64($1)) }
      }
    }
    for transaction in handed.map(\.transaction) where !transaction.splits.isEmpty {
      writer.write(transaction.id)
      writer.write(transaction.splits)
    }
    return writer.bytes.count <= environment.settings.handedOverBytesMax ? writer.bytes : nil
  }

  /// Goes on with the transactions of the predecessor, whose record stands right before this leader's first entry.
  func inherit(_ record: [UInt8]) throws(CodingError) {
    followsHandOver = true
    var reader = ByteReader(record)
    for _ in 0..<(try reader.readCount(minimumSize: 17)) {
      let transaction = try OpenTransaction(from: &reader, owner: drawNumber(), now: now)
      let grants = try reader.readArray(minimumSize: 3) { reader throws(CodingError) in
        LockTable.Grant(
          key: try reader.readBytes(), strength: try reader.readLockStrength(),
          statement: try reader.readOptional { reader throws(CodingError) -> UInt32 in try reader.readNarrow() })
      }
      // Its commit or its resolution was in the log before the record.
      guard transaction.isOpen || tablet.ledger.staged[transaction.id] != nil else { continue }
      probe("a new leader inherits a transaction")
      add(transaction)
      locks.restore(grants, of: transaction.owner)
    }
    while !reader.isAtEnd {
      let (id, splits) = (try reader.read(TransactionID.self), try reader.readTablets())
      transactions[id]?.splits = splits
    }
  }
}
