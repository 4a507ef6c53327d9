import Runtime
import Schema
import SessionState
import Values

/// Reads one connection's stream, commits it in batches of whole transactions, and confirms what it has committed.
final class SubscriptionFollower {
  private let own: SubscriptionDescriptor
  private let publisher: Publisher
  private let applier: Applier
  private let session: LocalSession
  private let progress: ProgressRow
  private let runtime: Runtime

  /// Behind the transactions that are committed here, and behind those that have arrived.
  private(set) var stored: StreamPosition
  private var received: StreamPosition
  /// The commit of the last transaction that has begun.
  private(set) var lastCommit: StreamPosition?
  private var isInTransaction = false
  private var times: (sent: Int64, received: Int64)?
  private var (storedAt, confirmedAt): (UInt64?, UInt64) = (nil, 0)
  /// Where the publisher was at the start. A stream that gets there has left any earlier error behind.
  private var startOfPresent = StreamPosition(0)

  /// Transactions up to this commit are applied one by one, and row by row.
  var carefulThrough = StreamPosition(0)
  /// False while the error is that of a copy.
  var endsErrors = true

  private static let millisecond: UInt64 = 1_000_000
  private static let second = 1_000 * millisecond

  init(
    _ own: SubscriptionDescriptor, from position: StreamPosition, _ publisher: Publisher, _ applier: Applier,
    _ session: LocalSession, _ progress: ProgressRow, _ runtime: Runtime
  ) {
    (self.own, self.publisher, self.applier, self.session) = (own, publisher, applier, session)
    (self.progress, self.runtime, stored, received) = (progress, runtime, position, position)
  }

  private var now: UInt64 { runtime.clock.monotonicNanoseconds() }
  private var timestamp: Int64 { Int64(clamping: runtime.clock.wallMicroseconds()) - SystemTime.epochMicroseconds }

  /// - Parameter duration: after which it returns, between two transactions. Nil for never.
  func run(for duration: UInt64?, catalog: () -> CatalogSnapshot) async throws(SQLError) {
    startOfPresent = try await publisher.currentPosition()
    guard stored <= startOfPresent else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "the publisher is at \(startOfPresent), but the subscription already at \(stored)",
        hint: "It is another server, or has lost transactions. Create the subscription again.")
    }
    // The binary form of a value may name the publisher's types, so text takes its place after an error.
    try await publisher.startStream(of: own, from: stored, isBinary: own.isBinary && carefulThrough.rawValue == 0)
    let start = now
    var heard = now
    while true {
      let messages = try await publisher.messages()
      applier.use(catalog())
      let isAsked = try await take(messages)
      if !messages.isEmpty { heard = now }
      guard now - heard < 60 * Self.second else {
        throw SQLError("08006", "the publisher has been silent for a minute")
      }
      if !isInTransaction {
        // An idle worker has to learn, too, that it is replaced.
        let pause = received == stored ? 10 * Self.second : isAsked ? 0 : 500 * Self.millisecond
        if storedAt.map({ now - $0 >= pause }) ?? true { try await commit() }
      }
      if isAsked || now - confirmedAt >= 5 * Self.second {
        try await confirm(wantsAnswer: now - heard > 10 * Self.second)
      }
      if let duration, now - start >= duration, !applier.isOpen, !isInTransaction { return }
      // A trickle gathers meanwhile, so that not each transaction pays for a commit.
      if (1..<500).contains(messages.count), !isInTransaction {
        await runtime.sleep(nanoseconds: 20 * Self.millisecond)
      }
    }
  }

  /// No change waits afterwards, so memory is bounded by what one call gets.
  /// - Returns: whether the publisher wants an answer.
  private func take(_ messages: [StreamMessage]) async throws(SQLError) -> Bool {
    let last = messages.lastIndex { if case .commit = $0 { true } else { false } }
    var isAsked = false
    for (place, message) in messages.enumerated() {
      switch message {
      case .keepalive(let position, let time, let wantsAnswer):
        if !isInTransaction { received = max(received, position) }
        (times, isAsked) = ((time, timestamp), isAsked || wantsAnswer)
      case .begin(let commit):
        guard !isInTransaction else { throw Self.outOfOrder }
        (lastCommit, isInTransaction, applier.keepsOrder) = (commit, true, commit <= carefulThrough)
      case .commit(let end, let time):
        guard isInTransaction else { throw Self.outOfOrder }
        (received, isInTransaction, times) = (max(received, end), false, (time, timestamp))
        if place == last || applier.keepsOrder { try await commit() }
      case .relation(let relation): try await applier.describe(relation)
      case .insert, .update, .delete, .truncate:
        guard isInTransaction, let lastCommit else { throw Self.outOfOrder }
        if lastCommit != own.skipped { try await applier.apply(message, at: lastCommit) }
      }
    }
    try await applier.flush()
    return isAsked
  }

  private static let outOfOrder = SQLError(.protocolViolation, "the publisher has sent a message out of order")

  private func commit() async throws(SQLError) {
    try await applier.flush()
    let endsError = endsErrors && (applier.changeCount > 0 || received >= startOfPresent)
    try await progress.store(received, changeCount: applier.changeCount, times: times, endsError: endsError)
    if applier.isOpen { try await session.run("COMMIT") }
    applier.end()
    (stored, storedAt) = (received, now)
    try await confirm(wantsAnswer: false)
  }

  private func confirm(wantsAnswer: Bool) async throws(SQLError) {
    try await publisher.send(StreamMessage.confirmation(of: stored, at: timestamp, wantsAnswer: wantsAnswer))
    confirmedAt = now
  }
}
