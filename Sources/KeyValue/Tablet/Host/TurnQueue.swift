import Keys
import Raft

/// Names a request to a replica until it is answered. The host keeps the task that waits.
package struct RequestToken: NumberHashed, Sendable {
  package var number: UInt64
  package init(_ number: UInt64) { self.number = number }
  package var hashedNumber: UInt64 { number }
}

/// What a replica answers, by the kind of the request.
package enum ReplicaAnswer: Sendable {
  case write(TabletAnswer<MutateAnswer>)
  case step(TabletAnswer<TransactionAnswer>)
  case readTime(TabletAnswer<HybridTime>)
  case caughtUp(Bool)
}

/// What a replica wants of its host, beside appends to the log and messages (`TurnOutput`).
package enum ReplicaEffect {
  case answer(RequestToken, ReplicaAnswer)
  /// A follower is too far behind for the log in memory.
  case serveLagging(TabletID, follower: ReplicaID)
  /// The replica's store is damaged.
  case repair(TabletReplica, reason: String)
  /// The replica has to make a replica of a new tablet before it goes on.
  case fork(TabletReplica)
  /// The replica has to put runs into its store before it goes on.
  case ingest(TabletReplica)
  /// The replica's observer has to prepare an entry before the replica goes on.
  case prepare(TabletReplica)
  /// A write has expressions that may take long.
  case evaluate(CostlyEvaluation)
  /// A holder of a read lease has to confirm a notice.
  case notify(NodeID, WriteNotice)
  /// A holder of a read lease is silent.
  case revoke(NodeID, epoch: UInt64, in: TabletID)
}

/// The replicas that have something to do at the end of this turn of the loop, and their effects. Used on its loop only.
package final class TurnQueue {
  let spans = RequestSpans()
  /// Has every replica that `needsEachTick`. The host removes the others with its next tick.
  var ticking: Set<TabletID> = []
  private var marked: [TabletReplica] = []
  private var markedForLater: [TabletReplica] = []
  private var effects: [ReplicaEffect] = []
  private var isScheduled = false
  /// While the host calls a replica, it looks for effects itself afterwards.
  private var isWatched = false
  private let schedule: () -> Void
  private let scheduleLater: () -> Void

  /// - Parameters:
  ///   - schedule: has `runTurn` called at the end of the turn.
  ///   - scheduleLater: has `endDelay` called a while later.
  package init(schedule: @escaping () -> Void, later scheduleLater: @escaping () -> Void) {
    self.schedule = schedule
    self.scheduleLater = scheduleLater
  }

  func mark(_ replica: TabletReplica) {
    if replica.isMarked { return }
    replica.isMarked = true
    marked.append(replica)
    scheduleTurn()
  }

  /// The replica has something to do that can wait for a while.
  func markLater(_ replica: TabletReplica) {
    if replica.isDelayed { return }
    replica.isDelayed = true
    if markedForLater.isEmpty { scheduleLater() }
    markedForLater.append(replica)
  }

  /// What could wait has waited for long enough.
  package func endDelay() {
    for replica in markedForLater {
      (replica.isDelayed, replica.isDue) = (false, true)
      mark(replica)
    }
    markedForLater.removeAll(keepingCapacity: true)
  }

  func add(_ effect: ReplicaEffect) {
    effects.append(effect)
    if !isWatched { scheduleTurn() }
  }

  /// - Parameter token: nil for a step that the leader began by itself.
  func answer(_ token: RequestToken?, _ answer: ReplicaAnswer) {
    if let token { add(.answer(token, answer)) }
  }

  /// Begins a request, and takes its answer if that is there at once: it then costs no turn.
  func answerAtOnce(to token: RequestToken, _ begin: (RequestToken) -> Void) -> ReplicaAnswer? {
    let first = effects.count
    isWatched = true
    begin(token)
    isWatched = false
    defer { if !effects.isEmpty { scheduleTurn() } }
    // Locks that it has given back may have let others be answered behind it.
    for index in effects.indices.dropFirst(first).reversed() {
      guard case .answer(token, let answer) = effects[index] else { continue }
      effects.remove(at: index)
      return answer
    }
    return nil
  }

  /// Runs the turn of the replicas that are marked so far. Marks made meanwhile are for the next turn.
  package func runTurn() -> TurnOutput {
    let replicas = marked
    marked = []
    (isScheduled, isWatched) = (false, true)
    defer { isWatched = false }
    var output = TurnOutput()
    for replica in replicas { replica.isMarked = false }
    for replica in replicas { replica.runTurn(into: &output) }
    swap(&output.effects, &effects)
    return output
  }

  private func scheduleTurn() {
    if isScheduled { return }
    isScheduled = true
    schedule()
  }
}
