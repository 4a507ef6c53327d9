import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// What a home keeps of a `Loan` while its statement runs. The statement takes the values of a sequence from its holder, or else from
/// the gateway, so those of one session ascend wherever its statements run.
final class Borrowing: Sendable {
  private struct State {
    var values: [TableID: LentValues]
    /// Those that holders have given.
    var held: SmallDictionary<TableID, [Int64]> = [:]
    var hasWaited = false
    var isDeclined = false
  }

  let loan: Loan
  let ids: RequestIDSource
  private let state: Mutex<State>

  init(_ loan: Loan) {
    self.loan = loan
    ids = RequestIDSource(client: loan.id.client, first: loan.firstRequest)
    state = Mutex(State(values: loan.values.mapValues { LentValues(all: $0) }))
  }

  var isDeclined: Bool { state.withLock { $0.isDeclined } }
  var values: [TableID: LentValues] { state.withLock { $0.values } }

  /// The gateway has to run the statement, also if a function handles this error.
  func decline() -> SQLError {
    state.withLock { $0.isDeclined = true }
    return .needsGateway
  }

  /// Half of the numbers are kept for the calls that are under way.
  func hasNumbers(after statement: UInt32) -> Bool {
    let countMax = Loan.numberCount / 2
    return statement - loan.statement < countMax && ids.upcoming - loan.firstRequest < countMax
  }

  /// Comes before each request.
  func requireNumbers(after statement: UInt32) throws(SQLError) {
    guard hasNumbers(after: statement) else { throw decline() }
  }

  /// The holder of a lock may have taken later values than those that came with the loan. A log that triggers write would then
  /// have the changes of that row in the wrong order.
  func noteWait() { state.withLock { $0.hasWaited = true } }

  /// The gateway runs the statement again, and should get the same values.
  func giveBackHeldValues(through home: Gateway) async {
    let router = home.router
    for (sequence, values) in state.withLock({ $0.held }).sorted(by: { $0.key < $1.key }) {
      home.giveBack(values[...], of: sequence, takenSince: loan.catalogVersion)
      guard let holder = home.catalog.sequenceHolder(sequence)?.tablet.flatMap(router.knownLeader),
        holder != router.node
      else { continue }
      // The holder tells copies by this number, and the loans of two gateways may have the same ids.
      let request = ValuesRequest(
        number: router.runtime.random.next(), sequence: sequence, count: 0, unused: values,
        catalogVersion: loan.catalogVersion)
      // Without an answer the values may stay a gap.
      _ = await router.remote(holder, .homeValues, request.encoded(), timeout: router.settings.attemptNanoseconds) {
        try TabletAnswer(decoding: $0) { reader throws(CodingError) in try reader.readValues() }
      }
    }
  }

  private func note(held values: [Int64], of sequence: TableID) {
    state.withLock { $0.held.change(sequence, default: []) { if $0.isEmpty { $0 = values } else { $0 += values } } }
  }

  func cachedValues(of sequence: TableID, count: Int, through home: Gateway) -> [Int64]? {
    if home.catalog.sequenceHolder(sequence)?.tablet != nil {
      let values = home.cachedValues(of: sequence, count: count, in: nil)
      if let values { note(held: values, of: sequence) }
      return values
    }
    return state.withLock { state in
      guard !state.hasWaited, let left = state.values[sequence]?.left, left.count >= count else { return nil }
      state.values[sequence]?.takenCount += count
      return Array(left.prefix(count))
    }
  }

  func nextValues(of sequence: TableID, count: Int, through home: Gateway) async throws(SQLError) -> [Int64] {
    if let values = cachedValues(of: sequence, count: count, through: home) { return values }
    let router = home.router
    if home.catalog.sequenceHolder(sequence)?.tablet != nil {
      guard let values = try? await home.nextValues(of: sequence, count: count, for: .ofHome) else { throw decline() }
      note(held: values, of: sequence)
      return values
    }
    let unused = state.withLock { state in
      let left = Array(state.values[sequence]?.left ?? [])
      state.values[sequence]?.all.removeLast(left.count)
      return left
    }
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    let request = ValuesRequest(
      number: ids.skip(1), sequence: sequence, count: count, unused: unused, catalogVersion: loan.catalogVersion)
    let attempt = await router.remote(
      loan.id.gateway, .homeValues, request.encoded(), timeout: router.settings.attemptNanoseconds
    ) {
      try TabletAnswer(decoding: $0) { reader throws(CodingError) in try reader.readValues() }
    }
    guard case .answer(.done(let values)) = attempt, values.count == count else { throw decline() }
    state.withLock { state in
      state.values[sequence, default: LentValues()].all += values
      state.values[sequence]?.takenCount += count
    }
    return values
  }
}

extension SequenceUser {
  /// The search for deadlocks would not see its wait for another transaction.
  static let ofHome = SequenceUser(transaction: nil, lockTimeoutMilliseconds: 1, deadline: nil)
}

/// A home asks the gateway of its statement for more values of a sequence, or gives unused ones back to their holder.
package struct ValuesRequest {
  /// One of the loan's request ids; for a holder, a random one.
  var number: UInt64
  var sequence: TableID
  var count: Int
  var unused: [Int64]
  /// That of the loan.
  var catalogVersion: UInt64
}

extension ValuesRequest: Record {
  package static var blank: Self { Self(number: 0, sequence: TableID(0), count: 0, unused: [], catalogVersion: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&number)
    try coder.field(&sequence)
    try coder.varint(&count, in: 0...Int(UInt16.max))
    try coder.field(&unused)
    try coder.field(&catalogVersion)
  }
}

extension GatewayTransaction: BorrowedTransaction {
  package var isAlone: Bool { borrowing?.loan.commit != nil }
  package var lendersCatalogVersion: UInt64 { borrowing?.loan.catalogVersion ?? 0 }
  package var cameWithSnapshot: Bool { borrowing?.loan.snapshot != nil }

  /// The gateway can settle a commit only if that is one entry in the tablet of the loan.
  package var mayCommitHere: Bool {
    guard isAlone, let tablet = borrowing?.loan.tablet else { return false }
    let bytesMax = router.settings.inlineCommitBytesMax
    return state.withLock { state in
      state.participants.all.allSatisfy { $0.tablet.id == tablet && $0.pendingBytes <= bytesMax }
        && state.reads.byTablet.keys.allSatisfy { $0 == tablet }
    }
  }
}
