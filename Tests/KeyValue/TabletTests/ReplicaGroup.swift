import Expressions
import Keys
import Logging
import Operations
import Pushdown
import Raft
import Runtime
import Schema
import Storage
import Tablet
import Testing
import Values
import WriteAheadLog

/// Three replicas of a tablet with one table `(k, v)`, without hosts: a story puts requests in, and gets their answers out.
///
/// Appends are durable at once. Messages travel when the story says so.
final class ReplicaGroup {
  private(set) var replicas: [TabletReplica] = []
  /// Messages for which this is true are lost.
  var loses: (TurnOutput.Envelope) -> Bool = { _ in false }
  /// Whether what replicas put off is due at once.
  var endsDelays = true
  let clock: HybridClock
  private let world = SimulatedWorld(seed: 1)
  private let turns = TurnQueue(schedule: {}, later: {})
  private var messages: [TurnOutput.Envelope] = []
  private var answers: [RequestToken: ReplicaAnswer] = [:]
  private var number: UInt64 = 0

  static let tablet = TabletID(1_000)
  private static let table = TableDescriptor(
    id: TableID(16_384), schema: "public", name: "t", version: 1,
    columns: [
      ColumnDescriptor(id: 1, name: "k", type: .int8, isNotNull: true, defaultValue: nil),
      ColumnDescriptor(id: 2, name: "v", type: .int8, isNotNull: true, defaultValue: nil),
    ],
    primaryKey: PrimaryKey(constraintName: "k", hashColumnCount: 0, columns: [KeyColumn(column: 0, descending: false)]),
    checks: [], storage: StorageID(table: 1), sequences: [])

  /// The first replica leads, and the table has the rows `(1, 0)` and `(2, 0)`.
  init(_ settings: TabletSettings = TabletSettings()) throws {
    let runtime = world.makeRuntime(node: 1)
    let loop = runtime.loops[0]
    let opened = world.run(on: runtime) {
      try? await WriteAheadLog.open(directory: "/wal", runtime: runtime, settings: .init(), loop: loop) { _ in }.log
    }
    let log = try #require(opened ?? nil)
    clock = HybridClock(
      maxSkewMicroseconds: 500_000, wall: { runtime.clock.wallMicroseconds() },
      monotonic: { runtime.clock.monotonicNanoseconds() })
    let members = (1...3).map { ReplicaDescriptor(node: NodeID($0), replica: UInt64($0)) }
    let descriptor = TabletDescriptor(
      id: Self.tablet, table: Self.table.id, lower: Self.table.wholeRange.lower, upper: Self.table.wholeRange.upper,
      replicas: members)
    let catalog = CatalogBox()
    catalog.replace(
      with: CatalogSnapshot(
        version: 1, tables: [Self.table.id: Self.table], tablets: [Self.tablet: descriptor], nodes: [:]))
    for member in members {
      let environment = TabletEnvironment(
        node: member.node, runtime: runtime, loop: loop, clock: clock, log: log,
        reachedTime: try ReachedTime(directory: "/wal", files: runtime.files), engine: MemoryStorageEngine(),
        compactor: Compactor(runtime: runtime), directory: "/", catalog: catalog, settings: settings,
        evaluator: NodeEvaluator(random: { 0 }, wallMicroseconds: { 0 }),
        logger: Logger(label: "story") { _ in SwiftLogNoOpLogHandler() }, fatal: { preconditionFailure($0) },
        post: { _, _ in }, call: { _, _, _, _ in [] }, peers: TransactionPeers(), nodes: { [] },
        processorTimes: { ProcessorTimes() })
      let raft = RaftGroup(
        id: ReplicaID(member.replica),
        restored: RestoredState(configuration: Configuration(voters: members.map { ReplicaID($0.replica) })),
        settings: environment.settings.raft, seed: member.replica, now: runtime.clock.monotonicNanoseconds())
      replicas.append(
        TabletReplica(
          descriptor: descriptor, replica: ReplicaID(member.replica), environment: environment, turns: turns,
          observer: nil, raft: raft, store: try environment.engine.openStore(at: "/store", options: StoreOptions()),
          storeName: "store", appliedTime: .zero, retries: RetryTable(), ledger: TransactionLedger()))
    }
    replicas[0].campaign()
    tick(2)
    _ = write(.insert(rows: [[.int8(1), .int8(0)], [.int8(2), .int8(0)]], onConflict: .fail))
    deliver()
  }

  // MARK: The world

  private func runTurns() {
    // An append that is durable gives a replica another turn.
    for _ in 0..<4 {
      if endsDelays { turns.endDelay() }
      let output = turns.runTurn()
      for case .answer(let token, let answer) in output.effects {
        precondition(answers.updateValue(answer, forKey: token) == nil, "\(token) is answered twice")
      }
      for report in output.persisted { replicas[Int(report.replica.raw) - 1].persisted(report) }
      messages += output.messages.sorted { $0.key < $1.key }.flatMap(\.value)
    }
  }

  /// Messages travel until none is left.
  func deliver() {
    runTurns()
    while !messages.isEmpty { hop() }
  }

  /// The messages that are on their way arrive, and those that they cause do not.
  func hop() {
    let sent = messages
    messages = []
    for next in sent where !loses(next) {
      replicas[Int(next.to.raw) - 1].receive(next)
      runTurns()
    }
  }

  func tick(_ count: Int) {
    for _ in 0..<count {
      world.advance(nanoseconds: TabletSettings().tickNanoseconds)
      for replica in replicas { replica.tick() }
      deliver()
    }
  }

  /// Cuts a replica off, until another one leads.
  /// - Returns: that one.
  func replace(leader: Int) -> Int {
    loses = { [$0.from.raw, $0.to.raw].contains(UInt64(leader + 1)) }
    tick(30)
    return replicas.firstIndex(where: \.leads) ?? leader
  }

  // MARK: Requests

  /// A transaction as its gateway has it.
  final class Transaction {
    let id: TransactionID
    let snapshot: HybridTime?
    fileprivate var statements: [RequestToken] = []

    /// - Parameter hasSnapshot: `REPEATABLE READ` rather than `READ COMMITTED`.
    init(in group: ReplicaGroup, hasSnapshot: Bool = false) {
      id = TransactionID(start: group.clock.now(), client: 1, gateway: NodeID(1))
      snapshot = hasSnapshot ? id.start : nil
    }

    /// Another transaction as it was before its first statement.
    init(rewinding other: Transaction) { (id, snapshot) = (other.id, other.snapshot) }
  }

  private func epoch(of transaction: Transaction) -> UInt64? {
    if case .write(.done(let first))? = transaction.statements.first.flatMap({ answers[$0] }) {
      first.epoch
    } else {
      nil
    }
  }

  private func ask(_ begin: (RequestToken) -> Void) -> RequestToken {
    number += 1
    begin(RequestToken(number))
    runTurns()
    return RequestToken(number)
  }

  static func row(_ key: Int64) throws -> KeySelection { .points([try table.documentKey(keyValues: [.int8(key)])]) }
  static func id(of request: RequestToken) -> RequestID { RequestID(client: 1, sequence: request.number) }

  /// - Parameter first: the request of which this one is a retry.
  func write(
    _ mutation: Mutation, in transaction: Transaction? = nil, at replica: Int = 0, retrying first: RequestToken? = nil
  ) -> RequestToken {
    ask { token in
      let (context, rows) = (transaction.map(nextContext), Self.rows(mutation))
      transaction?.statements.append(token)
      replicas[replica].begin(
        MutateRequest(
          tablet: Self.tablet, id: Self.id(of: first ?? token), floor: 0, payload: .rows(rows), transaction: context),
        token: token)
    }
  }

  /// `UPDATE t SET v = v + 1 WHERE k = key RETURNING v`
  func increase(
    _ key: Int64, in transaction: Transaction? = nil, at replica: Int = 0, retrying first: RequestToken? = nil
  ) throws -> RequestToken {
    write(try Self.increase(key), in: transaction, at: replica, retrying: first)
  }

  /// The same without waiting: the value, or "declined".
  func increaseAtOnce(_ key: Int64, in transaction: Transaction, at replica: Int = 0) throws -> String {
    let increase = Self.rows(try Self.increase(key))
    let attempt = HeldTablet(replicas[replica], for: nextContext(of: transaction))?.write(increase, keysFrom: nil)
    guard case .done(let answer) = attempt else { return "declined" }
    let token = ask { answers[$0] = .write(.done(answer)) }
    transaction.statements.append(token)
    return self[token]
  }

  private static func increase(_ key: Int64) throws -> Mutation {
    let int8pl = FunctionID(463)
    let sum = Assignment(column: 1, value: .call(int8pl, [.column(1, .int8), .constant(.int8(1), .int8)], .int8))
    return .update(try row(key), filter: nil, [sum])
  }

  private static func rows(_ mutation: Mutation) -> TableMutation {
    TableMutation(table: table.id, schemaVersion: 1, mutation: mutation, returning: [.column(1, .int8)])
  }

  private func nextContext(of transaction: Transaction) -> TransactionContext {
    let statement = UInt32(transaction.statements.count + 1)
    return TransactionContext(
      id: transaction.id, isolation: transaction.snapshot == nil ? .readCommitted : .repeatableRead,
      readTime: transaction.snapshot, statement: statement, oldestRunning: statement, lastKept: statement - 1,
      epoch: epoch(of: transaction), lockTimeoutMilliseconds: 0)
  }

  func step(_ step: TransactionStep, of transaction: Transaction, at replica: Int = 0) -> RequestToken {
    let request = TransactionRequest(
      tablet: Self.tablet, transaction: transaction.id, epoch: epoch(of: transaction) ?? 0, step: step)
    return ask { replicas[replica].begin(request, token: $0) }
  }

  func commit(_ transaction: Transaction, with participants: [TabletID] = [], at replica: Int = 0) -> RequestToken {
    let commit = CommitStep(
      id: Self.id(of: RequestToken(number + 1)), floor: 0, lastKept: .max, participants: participants, after: .zero)
    return step(.commit(commit), of: transaction, at: replica)
  }

  func read(_ selection: KeySelection, at replica: Int = 0) -> RequestToken {
    ask { replicas[replica].beginRead(at: clock.now(), of: selection, for: nil, token: $0) }
  }

  /// The answer so far, in a word: the values that a write returned, an SQLSTATE, the kind of a refusal, or "waits".
  subscript(request: RequestToken) -> String {
    let answer: TabletAnswer<String>
    switch answers[request] {
    case nil, .caughtUp: return "waits"
    case .write(let write):
      answer = write.map { $0.result.returned.first.map { TextFormat.text($0[0], as: .int8) } ?? "no row" }
    case .step(let step): answer = step.map { _ in "done" }
    case .readTime(let read): answer = read.map { _ in "done" }
    }
    return switch answer {
    case .done(let word): word
    case .failed(let error): error.state.code
    default: String("\(answer)".prefix { $0 != "(" })
    }
  }

  /// The answer to a step once all messages have arrived; nil unless it is done.
  func value(of request: RequestToken) -> TransactionAnswer? {
    deliver()
    return if case .step(.done(let value))? = answers[request] { value } else { nil }
  }

  /// The answer once all messages have arrived.
  func result(_ request: RequestToken) -> String {
    deliver()
    return self[request]
  }
}
