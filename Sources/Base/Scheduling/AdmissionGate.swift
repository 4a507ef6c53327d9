import Runtime

/// Lets the waiting work of one loop begin, in rounds. It pauses between rounds, so that the loop reads its sockets and runs its timers.
final class AdmissionGate: @unchecked Sendable {
  // `@unchecked`: confined to its loop.

  let loop: any Loop
  let clock: any Clock
  var queues: [WorkSource: AdmissionQueue] = [:]
  private(set) lazy var refusals = AdmissionQueue(at: self, account: nil, lengthMax: .max, kind: .refusals)
  /// Whether a round runs or is due.
  private(set) var isBusy = false
  private let lag: LagProbe
  private var listed: [AdmissionQueue] = []
  private var lastUser: DatabaseTag?
  /// Positive while several databases have used the loop lately.
  private var sharedRoundsLeft = 0
  /// Of the current round.
  private var unmeasuredQueueCount = 0
  private var releasedCount = 0
  /// Since when rounds have followed each other without a pause.
  private var unpausedSince: UInt64 = 0
  private(set) var roundCount = 0
  /// Positive while a database without waiting work has used the loop lately.
  private var briefRoundsLeft = 0

  /// So many brief rounds do the work of an ordinary one.
  static let briefRoundsPerRound = 8

  /// Long rounds make large batches, and short ones keep other databases from waiting.
  private static let roundNanoseconds: UInt64 = 20_000_000
  private static let sharedRoundNanoseconds: UInt64 = 4_000_000
  private static let sharedRoundCount = 250
  /// An event loop reads its sockets only while it has no job.
  private static let pauseNanoseconds: UInt64 = 100_000
  /// Rounds go on for so long without a pause: a pause after each short round would take much of the loop's time.
  private static let unpausedNanoseconds: UInt64 = 2_000_000
  /// After a round in which all queues waited for the query threads.
  private static let longPauseNanoseconds: UInt64 = 1_000_000

  init(on loop: any Loop, clock: any Clock) {
    self.loop = loop
    self.clock = clock
    lag = LagProbe(on: loop, clock: clock)
  }

  func noteUse(by database: DatabaseTag) {
    guard lastUser != database else { return }
    if lastUser != nil { sharedRoundsLeft = Self.sharedRoundCount }
    lastUser = database
  }

  /// Work has begun without a wait. Where only other databases wait, the next rounds are brief: it will need the loop again.
  func noteDirectStart(of kind: AdmissionQueue.Kind) {
    guard isBusy, sharedRoundsLeft > 0, !listed.contains(where: { $0.kind == kind }) else { return }
    briefRoundsLeft = Self.sharedRoundCount
  }

  /// Whether a queue may renew its credit without a round: no work waits, and the loop lags by less than a round.
  func keepsUp() -> Bool {
    unmeasuredQueueCount == 0 && listed.allSatisfy(\.isEmpty) && lag.sample() < takeRoundLength()
  }

  private func takeRoundLength() -> UInt64 {
    guard sharedRoundsLeft > 0 else { return Self.roundNanoseconds }
    sharedRoundsLeft -= 1
    return Self.sharedRoundNanoseconds
  }

  /// Has a queue take part in the rounds until it is empty.
  func list(_ queue: AdmissionQueue) {
    if !exchange(&queue.isListed, with: true) {
      queue.restingRounds = queue.restingRoundsMin
      listed.append(queue)
    }
    if !exchange(&isBusy, with: true) { loop.execute { self.beginRounds() } }
  }

  private func beginRounds() {
    unpausedSince = clock.monotonicNanoseconds()
    beginRound()
  }

  private func beginRound() {
    for queue in listed where queue.isEmpty { queue.isListed = false }
    listed.removeAll { !$0.isListed }
    isBusy = !listed.isEmpty
    // Rounds in which all queues would rest are left out.
    guard let skipped = listed.map(\.restingRounds).min() else { return }
    let due = listed.filter { $0.restingRounds == skipped }
    for queue in listed { queue.restingRounds = max(0, queue.restingRounds - skipped - 1) }
    let weight = listed.reduce(0) { $0 + $1.weight }
    let length = takeRoundLength()
    let divisor = briefRoundsLeft > 0 ? Self.briefRoundsPerRound : 1
    briefRoundsLeft = max(0, briefRoundsLeft - 1)
    roundCount += 1
    unmeasuredQueueCount = due.count
    releasedCount = 0
    for queue in due {
      let part = length * queue.weight / weight
      loop.execute { self.serve(queue, for: part, dividedBy: divisor) }
    }
  }

  private func serve(_ queue: AdmissionQueue, for partNanoseconds: UInt64, dividedBy divisor: Int) {
    let stopwatch = JobStopwatch(startingOn: loop, clock: clock)
    let count = queue.release(dividedBy: divisor)
    releasedCount += count
    stopwatch.stop { [self] nanoseconds in
      if count > 0 { queue.learn(count: count, took: nanoseconds, of: partNanoseconds, dividedBy: divisor) }
      unmeasuredQueueCount -= 1
      if unmeasuredQueueCount == 0 { endRound() }
    }
  }

  private func endRound() {
    if releasedCount > 0, briefRoundsLeft == 0, clock.monotonicNanoseconds() - unpausedSince < Self.unpausedNanoseconds
    {
      return beginRound()
    }
    loop.schedule(after: releasedCount > 0 ? Self.pauseNanoseconds : Self.longPauseNanoseconds) { self.beginRounds() }
  }
}
