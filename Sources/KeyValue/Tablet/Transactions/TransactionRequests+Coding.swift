import Coding
import Keys
import Operations
import Schema
import Values

extension ByteWriter {
  mutating func write(_ context: TransactionContext) {
    write(context.id)
    write(context.isolation.rawValue)
    write(context.readTime)
    writeVarint(UInt64(context.statement))
    writeVarint(UInt64(context.oldestRunning))
    writeVarint(UInt64(context.lastKept))
    writeOptional(context.epoch) { $0.writeFixed($1) }
    writeVarint(context.lockTimeoutMilliseconds)
    write(context.isWhole)
    writeOptional(context.knownSplit) { $0.writeVarint($1.rawValue) }
  }

  mutating func write(_ tablets: [TabletID]) { writeArray(tablets) { $0.writeVarint($1.rawValue) } }

  mutating func write(_ time: HybridTime?) {
    writeOptional(time) { $0.writeFixed($1.rawValue) }
  }

  mutating func write(_ reference: TransactionReference) {
    write(reference.id)
    writeFixed(reference.epoch)
  }

  mutating func write(_ locking: RowLocking) {
    write(locking.strength.rawValue)
    let orderBit = locking.order.isEmpty ? 0 : RowLocking.hasOrderBit
    let markBit = locking.tellsVersionsSince == nil ? 0 : RowLocking.hasMarkBit
    let followsBit = locking.followsRows ? RowLocking.followsRowsBit : 0
    let keptBit = locking.keptKey == nil ? 0 : RowLocking.hasKeptKeyBit
    let probeBit = locking.probe == nil ? 0 : RowLocking.isProbeBit
    write(locking.policy.rawValue | orderBit | markBit | followsBit | keptBit | probeBit)
    if !locking.order.isEmpty { writeArray(locking.order) { $0.write($1) } }
    if let mark = locking.tellsVersionsSince { writeVarint(UInt64(mark.sequence)) }
    if let key = locking.keptKey { write(key) }
    if let probe = locking.probe { writeOptional(probe.milliseconds) { $0.writeVarint(UInt64($1)) } }
  }

  mutating func write(_ step: TransactionStep) {
    switch step {
    case .prepare(let anchor, let lastKept, let binding):
      write(UInt8(binding == nil ? 1 : 13))
      writeVarint(anchor.rawValue)
      writeVarint(UInt64(lastKept))
      guard let binding else { return }
      writeFixed(binding.id.client)
      writeVarint(binding.id.sequence)
      writeVarint(binding.floor)
      write(binding.participants)
    case .inquire: write(UInt8(14))
    case .commit(let commit):
      write(UInt8(commit.answer == nil ? 2 : 15))
      write(commit)
      if let answer = commit.answer { write(answer) }
    case .validate(let selections, let after, let through):
      write(UInt8(3))
      writeArray(selections) { $0.write($1) }
      writeFixed(after.rawValue)
      writeFixed(through.rawValue)
    case .rollBack(let statement, let through):
      write(UInt8(4))
      writeVarint(UInt64(statement))
      writeVarint(UInt64(through))
    case .abort: write(UInt8(5))
    case .resolve(let commitTime):
      write(UInt8(6))
      writeFixed(commitTime.rawValue)
    case .forget(let transactions):
      write(UInt8(7))
      writeArray(transactions) { $0.write($1) }
    case .status: write(UInt8(8))
    case .drain: write(UInt8(10))
    case .surrender(let successor, let key):
      write(UInt8(11))
      writeVarint(successor.rawValue)
      write(key)
    case .use: write(UInt8(12))
    case .settle(let id):
      write(UInt8(9))
      writeFixed(id.client)
      writeVarint(id.sequence)
    }
  }

  package mutating func write(_ commit: CommitStep) {
    writeFixed(commit.id.client)
    writeVarint(commit.id.sequence)
    writeVarint(commit.floor)
    writeVarint(UInt64(commit.lastKept))
    writeArray(commit.participants) { $0.writeVarint($1.rawValue) }
    writeFixed(commit.after.rawValue)
    write(commit.time)
    writeOptional(commit.readSet) { writer, readSet in
      writer.writeArray(readSet.selections) { $0.write($1) }
      writer.writeFixed(readSet.time.rawValue)
    }
  }

  package mutating func write(_ answer: TransactionAnswer) {
    switch answer {
    case .done: write(UInt8(1))
    case .time(let time):
      write(UInt8(2))
      writeFixed(time.rawValue)
    case .status(.pending): write(UInt8(3))
    case .status(.aborted): write(UInt8(4))
    case .status(.committed(let time)):
      write(UInt8(5))
      writeFixed(time.rawValue)
    case .unprepared: write(UInt8(6))
    case .settled(hasRun: false): write(UInt8(7))
    case .settled(hasRun: true): write(UInt8(8))
    case .surrendered(let rows):
      write(UInt8(9))
      write(rows.versions)
      write(rows.isLast)
      writeFixed(rows.time.rawValue)
      writeFixed(rows.historyCutoff.rawValue)
    case .use(let use):
      write(UInt8(10))
      writeVarint(use.bytes)
      writeVarint(use.quietLooks)
    case .split(let tablets):
      write(UInt8(11))
      write(tablets)
    case .prepareState(.bound(let time)):
      write(UInt8(12))
      writeFixed(time.rawValue)
    case .prepareState(.committed(let time)):
      write(UInt8(13))
      writeFixed(time.rawValue)
    case .prepareState(.never): write(UInt8(14))
    case .prepareState(.unknown): write(UInt8(15))
    }
  }

  package mutating func write(_ answer: MutateAnswer) {
    write(answer.result)
    writeFixed(answer.epoch)
    writeCount(answer.pendingBytes)
    write(answer.locksRows)
    writeCount(answer.contenderCount)
    writeOptional(answer.rest) { writer, rest in
      writer.writeArray(rest.ranges) { $0.write($1) }
      writer.writeFixed(rest.time.rawValue)
    }
  }
}

extension ByteReader {
  mutating func readTransactionContext() throws(CodingError) -> TransactionContext {
    let id = try read(TransactionID.self)
    guard let isolation = IsolationLevel(rawValue: try readByte()) else { throw .malformed(what: "isolation level") }
    var context = TransactionContext(
      id: id, isolation: isolation, readTime: try readOptionalTime(), statement: try readNarrow(),
      oldestRunning: try readNarrow(), lastKept: try readNarrow(),
      epoch: try readOptional { reader throws(CodingError) in try reader.readFixed() },
      lockTimeoutMilliseconds: try readVarint())
    context.isWhole = try readBool()
    context.knownSplit = try readOptionalTablet()
    return context
  }

  mutating func readOptionalTablet() throws(CodingError) -> TabletID? {
    try readOptional { reader throws(CodingError) in TabletID(try reader.readVarint()) }
  }

  mutating func readTablets() throws(CodingError) -> [TabletID] {
    try readArray { reader throws(CodingError) in TabletID(try reader.readVarint()) }
  }

  mutating func readTime() throws(CodingError) -> HybridTime { HybridTime(rawValue: try readFixed()) }

  mutating func readTransactionReference() throws(CodingError) -> TransactionReference {
    TransactionReference(id: try read(), epoch: try readFixed())
  }

  mutating func readRowLocking() throws(CodingError) -> RowLocking {
    let strength = try readLockStrength()
    let byte = try readByte()
    guard let policy = LockWaitPolicy(rawValue: byte & RowLocking.policyBits) else {
      throw .malformed(what: "lock wait policy")
    }
    var locking = RowLocking(strength: strength, policy: policy, followsRows: byte & RowLocking.followsRowsBit != 0)
    if byte & RowLocking.hasOrderBit != 0 {
      for _ in 0..<(try readCount(minimumSize: 1)) { locking.order.append(try readBytes()) }
    }
    if byte & RowLocking.hasMarkBit != 0 { locking.tellsVersionsSince = SavepointMark(sequence: try readNarrow()) }
    if byte & RowLocking.hasKeptKeyBit != 0 { locking.keptKey = try readBytes() }
    if byte & RowLocking.isProbeBit != 0 {
      let milliseconds = try readOptional { reader throws(CodingError) -> UInt32 in try reader.readNarrow() }
      locking.probe = milliseconds.map(KeyProbe.brief) ?? .waiting
    }
    return locking
  }

  mutating func readTransactionStep() throws(CodingError) -> TransactionStep {
    switch try readByte() {
    case 1:
      return .prepare(anchor: TabletID(try readVarint()), lastKept: try readNarrow())
    case 2: return .commit(try readCommitStep())
    case 3: return .validate(try readSelections(), after: try readTime(), through: try readTime())
    case 4: return .rollBack(to: try readNarrow(), through: try readNarrow())
    case 5: return .abort
    case 6: return .resolve(commitTime: try readTime())
    case 7:
      return .forget(
        try readArray(minimumSize: 17) { reader throws(CodingError) in try reader.read(TransactionID.self) })
    case 8: return .status
    case 9:
      let client: UInt64 = try readFixed()
      return .settle(RequestID(client: client, sequence: try readVarint()))
    case 10: return .drain
    case 11: return .surrender(to: TabletID(try readVarint()), after: try readBytes())
    case 12: return .use
    case 13:
      return .prepare(
        anchor: TabletID(try readVarint()), lastKept: try readNarrow(),
        binding: PrepareBinding(
          id: RequestID(client: try readFixed(), sequence: try readVarint()), floor: try readVarint(),
          participants: try readTablets()))
    case 14: return .inquire
    case 15:
      var commit = try readCommitStep()
      commit.answer = try readBytes()
      return .commit(commit)
    default: throw .malformed(what: "step of a transaction")
    }
  }

  private mutating func readSelections() throws(CodingError) -> [KeySelection] {
    try readArray { reader throws(CodingError) in try reader.readKeySelection() }
  }

  package mutating func readCommitStep() throws(CodingError) -> CommitStep {
    let client: UInt64 = try readFixed()
    return CommitStep(
      id: RequestID(client: client, sequence: try readVarint()), floor: try readVarint(), lastKept: try readNarrow(),
      participants: try readArray { reader throws(CodingError) in TabletID(try reader.readVarint()) },
      after: try readTime(), time: try readOptionalTime(),
      readSet: try readOptional { reader throws(CodingError) in
        CommitStep.ReadSet(selections: try reader.readSelections(), time: try reader.readTime())
      })
  }

  package mutating func readTransactionAnswer() throws(CodingError) -> TransactionAnswer {
    switch try readByte() {
    case 1: .done
    case 2: .time(try readTime())
    case 3: .status(.pending)
    case 4: .status(.aborted)
    case 5: .status(.committed(try readTime()))
    case 6: .unprepared
    case 7: .settled(hasRun: false)
    case 8: .settled(hasRun: true)
    case 9:
      .surrendered(
        SurrenderedRows(
          versions: try readStoredVersions(), isLast: try readBool(), time: try readTime(),
          historyCutoff: try readTime()))
    case 10: .use(TabletUse(bytes: try readVarint(), quietLooks: try readVarint()))
    case 11: .split(try readTablets())
    case 12: .prepareState(.bound(try readTime()))
    case 13: .prepareState(.committed(try readTime()))
    case 14: .prepareState(.never)
    case 15: .prepareState(.unknown)
    default: throw .malformed(what: "answer to a step of a transaction")
    }
  }

  package mutating func readMutateAnswer() throws(CodingError) -> MutateAnswer {
    MutateAnswer(
      result: try readMutationResult(), epoch: try readFixed(), pendingBytes: try readNarrow(),
      locksRows: try readBool(), contenderCount: try readNarrow(),
      rest: try readOptional { reader throws(CodingError) in
        MutateAnswer.Rest(
          ranges: try reader.readArray(minimumSize: 2) { reader throws(CodingError) in try reader.read(KeyRange.self) },
          time: HybridTime(rawValue: try reader.readFixed()))
      })
  }
}

extension TransactionRequest {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 96)
    writer.writeVarint(tablet.rawValue)
    writer.write(transaction)
    writer.writeFixed(epoch)
    writer.write(step)
    writer.writeOptional(knownSplit) { $0.writeVarint($1.rawValue) }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    transaction = try reader.read()
    epoch = try reader.readFixed()
    step = try reader.readTransactionStep()
    knownSplit = try reader.readOptionalTablet()
  }
}

extension WaitReport: Record {
  package static var blank: Self {
    Self(
      waiting: TransactionID(start: .zero, client: 0, gateway: NodeID(0)), statement: 0, blockers: [], holders: [],
      tablet: TabletID(0), table: TableID(0))
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&waiting)
    try coder.field(&statement)
    try coder.field(&blockers, minimumSize: 17)
    try coder.field(&holders, minimumSize: 17)
    try coder.field(&tablet)
    try coder.field(&table)
  }
}

extension RowLocking {
  /// Set in the byte of the policy where the keys of `order` follow.
  fileprivate static let hasOrderBit: UInt8 = 0x80
  fileprivate static let hasMarkBit: UInt8 = 0x40
  fileprivate static let followsRowsBit: UInt8 = 0x20
  fileprivate static let hasKeptKeyBit: UInt8 = 0x10
  fileprivate static let isProbeBit: UInt8 = 0x08
  fileprivate static let policyBits: UInt8 = 0x07
}
