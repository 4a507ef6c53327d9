import DequeModule
import Runtime

/// The work of one source that waits to begin on one loop.
///
/// Beginning takes one credit, and nothing is given back at the end. So a statement that sleeps or waits for a lock keeps no other out.
package final class AdmissionQueue: @unchecked Sendable {
  // `@unchecked`: confined to its gate's loop.

  package enum Rank: Sendable {
    /// Part of something that has begun, such as an open transaction. It goes first, and is never refused.
    case continuing
    case new
  }

  package enum Verdict: Sendable { case admitted, refused, withdrawn }

  enum Kind: Equatable {
    case foreground(DatabaseTag)
    case background
    /// Errors cost time too, and clients may retry at once. So they are paced like work.
    case refusals
  }

  /// A place in a queue.
  package final class Waiter: @unchecked Sendable {
    // `@unchecked`: confined to its queue's loop.
    fileprivate var resume: ((Verdict) -> Void)?

    fileprivate init(_ resume: @escaping (Verdict) -> Void) { self.resume = resume }

    /// Ends the wait, unless it has ended. On the queue's loop.
    package func withdraw() { resume.take()?(.withdrawn) }

    /// The same for work that has waited too long.
    package func refuse() { resume.take()?(.refused) }

    package var isWaiting: Bool { resume != nil }
  }

  let kind: Kind
  /// Whether the gate has it on its list for the next round.
  var isListed = false
  /// How many rounds it leaves to the other queues before its next one.
  var restingRounds = 0
  private unowned let gate: AdmissionGate
  private let account: WorkAccount?
  private let lengthMax: Int
  private var continuing = Deque<Waiter>()
  private var new = Deque<Waiter>()
  /// The credit that a round gives.
  private var allowance = AdmissionQueue.firstAllowance
  private var credit = AdmissionQueue.firstAllowance
  /// The gate's count of rounds when the credit was last renewed.
  private var creditRound = 0

  private static let firstAllowance = 16
  /// Bounds the work that begins at once when cheap statements are followed by costly ones.
  private static let allowanceMax = 256
  /// A measurement may include time in which the process did not run.
  private static let restingRoundsMax = 32
  /// An error has to come soon.
  private static let restingRoundsOfRefusals = 3

  init(at gate: AdmissionGate, account: WorkAccount?, lengthMax: Int, kind: Kind) {
    self.gate = gate
    self.account = account
    self.lengthMax = lengthMax
    self.kind = kind
  }

  /// Whether the work may begin now. If not, the caller has to enqueue it.
  package func admitsAtOnce(_ rank: Rank) -> Bool {
    noteUse()
    guard continuing.isEmpty else { return false }
    if rank == .new, !new.isEmpty || holdsNewWork { return false }
    if case .background = kind, gate.isBusy { return false }
    if credit <= 0, isBelowItsPart || gate.keepsUp() {
      // The jobs in the loop's queue may be statements whose cost is still to come.
      credit = allowance - gate.loop.queuedJobCount
      creditRound = gate.roundCount
    }
    guard credit > 0 else { return false }
    credit -= 1
    gate.noteDirectStart(of: kind)
    return true
  }

  /// - Parameter resume: runs once, on the loop, and never within this call.
  @discardableResult
  package func enqueue(_ rank: Rank, _ resume: @escaping (Verdict) -> Void) -> Waiter {
    guard let account else { return add(Waiter(resume), as: rank) }
    if rank == .new, account.waiting.load(ordering: .relaxed) >= lengthMax {
      countRefusal()
      return gate.refusals.enqueue(.continuing, resume)
    }
    account.waiting.add(1, ordering: .relaxed)
    let clock = gate.clock
    let began = clock.monotonicNanoseconds()
    let waiter = Waiter { verdict in
      account.waiting.subtract(1, ordering: .relaxed)
      account.waitedNanoseconds.wrappingAdd(clock.monotonicNanoseconds() - began, ordering: .relaxed)
      if verdict == .refused { account.refused.add(1, ordering: .relaxed) }
      resume(verdict)
    }
    return add(waiter, as: rank)
  }

  /// Waits where that is necessary. The caller runs on the queue's loop.
  /// - Returns: false where the queue is full.
  package func admits(_ rank: Rank) async -> Bool {
    if admitsAtOnce(rank) { return true }
    return await withUnsafeContinuation { done in
      _ = enqueue(rank) { done.resume(returning: $0 == .admitted) }
    }
  }

  /// Also for admitted work that finds a later queue full.
  package func countRefusal() { account?.refused.add(1, ordering: .relaxed) }

  /// Whether the rounds since its last credit would have given it another one.
  private var isBelowItsPart: Bool {
    gate.roundCount - creditRound >= AdmissionGate.briefRoundsPerRound + restingRounds
  }

  private var holdsNewWork: Bool { account?.crowdsThreads ?? false }

  private func noteUse() { if case .foreground(let database) = kind { gate.noteUse(by: database) } }

  private func add(_ waiter: Waiter, as rank: Rank) -> Waiter {
    switch rank {
    case .continuing: continuing.append(waiter)
    case .new: new.append(waiter)
    }
    gate.list(self)
    return waiter
  }

  // MARK: A round

  var isEmpty: Bool { continuing.isEmpty && new.isEmpty }

  /// Its part of a round, relative to those of other queues.
  var weight: UInt64 { if case .foreground = kind { 8 } else { 1 } }

  var restingRoundsMin: Int { kind == .background ? 7 : 0 }

  /// Renews the credit, and spends it on the waiters.
  /// - Parameter divisor: above 1 for a brief round, which spends only that fraction.
  /// - Returns: how many have begun.
  func release(dividedBy divisor: Int) -> Int {
    noteUse()
    let countMax = max(1, allowance / divisor)
    var count = 0
    while count < countMax, let waiter = continuing.popFirst() {
      if begin(waiter) { count += 1 }
    }
    // One at least, or busy transactions could keep new ones out for ever.
    let end = holdsNewWork ? count : max(countMax, count + 1)
    while count < end, let waiter = new.popFirst() {
      if begin(waiter) { count += 1 }
    }
    credit = allowance - count
    creditRound = gate.roundCount
    return count
  }

  private func begin(_ waiter: Waiter) -> Bool {
    guard let resume = waiter.resume.take() else { return false }
    resume(kind == .refusals ? .refused : .admitted)
    return true
  }

  /// Sets the allowance to what fits into the queue's part of a round. A queue that has overrun its part rests for as long.
  func learn(count: Int, took nanoseconds: UInt64, of partNanoseconds: UInt64, dividedBy divisor: Int) {
    let fitting = Int(clamping: UInt64(count) * partNanoseconds / max(1, nanoseconds))
    allowance = max(kind == .refusals ? Self.firstAllowance : 1, min(fitting, 4 * allowance, Self.allowanceMax))
    credit = min(credit, allowance)
    let overrun = Int(clamping: nanoseconds / max(1, partNanoseconds / UInt64(divisor))) - 1
    restingRounds = max(
      restingRoundsMin, min(overrun, kind == .refusals ? Self.restingRoundsOfRefusals : Self.restingRoundsMax))
  }
}
