import Checkers
import Foundation
import PostgresClient
import RedisClient
import Synchronization

/// The workloads there are; the raw values are what `apus workload` calls them.
package enum WorkloadKind: String, CaseIterable, Sendable {
  case set
  case register
  case counter
  case bank
  case append
  case kv
  case multi
  case constraints

  /// Those that run unless others are named. The clients of `constraints` wait for each other on purpose, which would hide how long
  /// a fault holds clients up.
  package static let usual = allCases.filter { $0 != .constraints }

  /// Whether it goes through the Redis port, which not every cluster has.
  package var usesRedis: Bool { self == .kv || self == .multi }
}

package struct WorkloadOptions: Sendable {
  /// The nodes; clients spread over all of them.
  package var targets: [PostgresConnection.Target]
  package var seed: UInt64
  /// Clients of each workload; at most 10, or the register checker's work explodes.
  package var setClients = 3
  package var registerClients = 6
  package var counterClients = 3
  package var bankClients = 3
  package var appendClients = 4
  package var keyClients = 3
  package var multiClients = 2
  /// Those that run.
  package var kinds: Set<WorkloadKind>
  /// After it a client gives its session up and takes the outcome for unknown.
  package var statementTimeout = Duration.seconds(5)
  /// How long a client waits between its operations, so that a run stays readable.
  package var thinkMicroseconds: UInt32 = 2_000

  package init(
    targets: [PostgresConnection.Target], seed: UInt64, kinds: some Sequence<WorkloadKind> = WorkloadKind.usual
  ) {
    self.targets = targets
    self.seed = seed
    self.kinds = Set(kinds)
  }

  func clients(of kind: WorkloadKind) -> Int {
    guard kinds.contains(kind) else { return 0 }
    return switch kind {
    case .set: setClients
    case .register: registerClients
    case .counter: counterClients
    case .bank: bankClients
    case .append: appendClients
    case .kv: keyClients
    case .multi: multiClients
    case .constraints: ConstraintJudge.clientCount
    }
  }
}

/// The workloads under way: a thread for each client, until ``finish()``.
package final class WorkloadRun: Sendable {
  package let options: WorkloadOptions
  private let epoch = ContinuousClock.now
  private let wantsToStop = Atomic<Bool>(false)
  private let threads = DispatchGroup()
  private let progress: Mutex<Progress>
  private let set = LiveSetWorkload()
  private let registers: LiveRegisterWorkload
  private let counters = CounterWorkload()
  private let bank: LiveBankWorkload
  private let append: LiveAppendWorkload
  private let keys: LiveRegisterWorkload
  private let multi: MultiWorkload
  private let constraints: LiveConstraintWorkload

  private struct Progress {
    /// When each client last had an answer that something happened, in nanoseconds since the start.
    var lastSuccess: [UInt64]
    /// How often, for each client.
    var successes: [Int]
    var longestGap: UInt64 = 0
    /// The longest since it was last taken.
    var recentGap: UInt64 = 0
    /// Of the answers since they were last taken, in nanoseconds.
    var latencies: [UInt64] = []
    /// How often each error came, by its code.
    var errors: [String: Int] = [:]
  }

  package init(_ options: WorkloadOptions) {
    self.options = options
    registers = LiveRegisterWorkload(seed: options.seed)
    bank = LiveBankWorkload(seed: options.seed)
    append = LiveAppendWorkload(seed: options.seed)
    constraints = LiveConstraintWorkload(seed: options.seed)
    // Keys of an earlier run must not count.
    let prefix = "workload:\(UUID().uuidString.prefix(8)):"
    (keys, multi) = (
      LiveRegisterWorkload(seed: options.seed, prefix: prefix), MultiWorkload(seed: options.seed, prefix: prefix)
    )
    let count = WorkloadKind.allCases.reduce(0) { $0 + options.clients(of: $1) }
    progress = Mutex(
      Progress(lastSuccess: [UInt64](repeating: 0, count: count), successes: [Int](repeating: 0, count: count)))
  }

  // MARK: Control

  /// Makes the tables anew and starts the clients.
  package func start() throws(PostgresError) {
    guard let target = options.targets.first else { throw PostgresError(message: "a workload needs a node") }
    let connection = try PostgresConnection(target, timeoutSeconds: 10)
    let kinds = WorkloadKind.allCases.filter(options.kinds.contains)
    for kind in kinds { for sql in schema(of: kind) { try connection.execute(sql) } }
    if kinds.contains(where: \.usesRedis) {
      // The first command on a key creates the database.
      let reply = Result { try RedisWorkloadClient.connect(to: target, timeoutSeconds: 60).call("EXISTS", "workload") }
      guard case .success(.integer) = reply else {
        throw PostgresError(message: "the Redis port does not serve: \(reply)")
      }
    }
    var number = 0
    for kind in kinds {
      let body = body(of: kind)
      for _ in 0..<options.clients(of: kind) {
        let client = number
        number += 1
        threads.enter()
        Thread.detachNewThread { [self] in
          body(WorkloadClient(number: client, run: self), self)
          threads.leave()
        }
      }
    }
  }

  private func schema(of kind: WorkloadKind) -> [String] {
    switch kind {
    case .set: LiveSetWorkload.schema
    case .register: SQLRegisters.schema
    case .counter: CounterWorkload.schema
    case .bank: LiveBankWorkload.schema
    case .append: LiveAppendWorkload.schema
    case .constraints: constraints.schema
    case .kv, .multi: []
    }
  }

  private func body(of kind: WorkloadKind) -> @Sendable (WorkloadClient, WorkloadRun) -> Void {
    switch kind {
    case .set: set.run
    case .register: registers.run
    case .counter: counters.run
    case .bank: bank.run
    case .append: append.run
    case .kv: keys.run
    case .multi: multi.run
    case .constraints: constraints.run
    }
  }

  /// The last reads, on one node.
  private func check(_ kind: WorkloadKind, _ connection: PostgresConnection) throws {
    switch kind {
    case .set: try set.check(connection)
    case .register, .kv: break
    case .multi: try multi.check(at: connection.target)
    case .counter: try counters.check(connection)
    case .bank: try bank.check(connection)
    case .constraints: try constraints.check(connection)
    // As a session of its own for each node.
    case .append: try append.check(connection, at: now, session: 1_000_000 + connection.target.port)
    }
  }

  private func report(_ kind: WorkloadKind, into report: inout WorkloadReport) {
    switch kind {
    case .set: set.report(into: &report)
    case .register: registers.report(into: &report)
    case .counter: counters.report(into: &report)
    case .bank: bank.report(into: &report)
    case .append: append.report(into: &report)
    case .kv: keys.report(into: &report)
    case .multi: multi.report(into: &report)
    case .constraints: constraints.report(into: &report)
    }
  }

  /// Stops the clients, reads everything once more on every node, and checks.
  /// - Parameter targets: the nodes that there are by now; nil for those that the run began with.
  package func finish(at targets: [PostgresConnection.Target]? = nil) -> WorkloadReport {
    wantsToStop.store(true, ordering: .relaxed)
    threads.wait()
    var report = WorkloadReport(seed: options.seed)
    progress.withLock { progress in
      report.operations = progress.successes.reduce(0, +)
      report.longestGap = .nanoseconds(Int64(clamping: progress.longestGap))
      report.errors = progress.errors
    }
    let kinds = WorkloadKind.allCases.filter(options.kinds.contains)
    for target in targets ?? options.targets {
      do {
        let connection = try PostgresConnection(target, timeoutSeconds: 10)
        for kind in kinds { try check(kind, connection) }
      } catch {
        report.problems.append("the last read on port \(target.port) failed: \(error)")
      }
    }
    for kind in kinds { self.report(kind, into: &report) }
    return report
  }

  // MARK: What clients ask and tell

  var isStopping: Bool { wantsToStop.load(ordering: .relaxed) }

  /// Nanoseconds since the start; it never goes back.
  package var now: UInt64 { UInt64((ContinuousClock.now - epoch) / .nanoseconds(1)) }

  func think() { usleep(options.thinkMicroseconds) }

  func succeeded(client: Int, since began: UInt64) {
    let now = now
    progress.withLock { progress in
      progress.latencies.append(now - min(now, began))
      let gap = now - min(now, progress.lastSuccess[client])
      progress.longestGap = max(progress.longestGap, gap)
      progress.recentGap = max(progress.recentGap, gap)
      progress.successes[client] += 1
      progress.lastSuccess[client] = now
    }
  }

  func failed(with error: PostgresError) { failed(with: error.sqlState ?? "no answer") }

  func failed(with code: String) { progress.withLock { $0.errors[code, default: 0] += 1 } }

  /// How often each client had an answer that something happened; ``everyClient(hasAnswers:since:)`` takes it.
  package var successes: [Int] { progress.withLock { $0.successes } }

  /// Whether every client had so many answers since `successes` was asked for. One alone says little: it may have come
  /// from a tablet that no fault had reached yet.
  package func everyClient(hasAnswers count: Int = 20, since before: [Int]) -> Bool {
    zip(successes, before).allSatisfy { $0 >= $1 + count }
  }

  /// The longest time that a client went without an answer, since the last call.
  package func takeLongestGap() -> Duration {
    progress.withLock { progress in
      defer { progress.recentGap = 0 }
      return .nanoseconds(Int64(clamping: progress.recentGap))
    }
  }

  /// How long each operation took that was answered since the last call, in nanoseconds.
  func takeLatencies() -> [UInt64] {
    progress.withLock { progress in
      defer { progress.latencies = [] }
      return progress.latencies
    }
  }

  /// Operations that were answered.
  package var operations: Int { successes.reduce(0, +) }
}
