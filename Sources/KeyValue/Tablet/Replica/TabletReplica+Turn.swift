import Coding
import Keys
import Logging
import Raft
import WriteAheadLog

/// What the replicas of a loop want from the world at the end of a turn: one append to the log for all of them, one
/// frame to each node.
package struct TurnOutput {
  package struct Envelope: Sendable {
    package var tablet: TabletID
    package var from: ReplicaID
    package var to: ReplicaID
    package var message: Message
    package var senderRests: Bool
    /// From a leader: all members have the log up to here.
    package var commonIndex: LogIndex?
    /// From a leader: its followers may serve reads up to this time.
    package var closed: Served?

    package init(
      tablet: TabletID, from: ReplicaID, to: ReplicaID, message: Message, senderRests: Bool,
      commonIndex: LogIndex? = nil, closed: Served? = nil
    ) {
      self.tablet = tablet
      self.from = from
      self.to = to
      self.message = message
      self.senderRests = senderRests
      self.commonIndex = commonIndex
      self.closed = closed
    }
  }
  package struct Persisted: Sendable {
    package var tablet: TabletID
    package var replica: ReplicaID
    package var position: LogPosition
    package var hardState: HardState?
  }
  package var records: [LogRecord] = []
  /// In the order of `records`; reported when they are durable.
  package var persisted: [Persisted] = []
  package var messages: [NodeID: [Envelope]] = [:]
  package var effects: [ReplicaEffect] = []
}

extension TabletReplica {
  /// Proposes what waits and carries out every effect, in order, until there is none left.
  func runTurn(into output: inout TurnOutput) {
    if isRemoved { return }
    if isBehind || isDue, unwritten == nil { applyCommitted() }
    if isDue { leader?.queuePostponed() }
    if let leader, !isDamaged {
      leader.evaluateNextSlices()
      leader.continueSplit()
      leader.proposeQueued()
      leader.markDefinitions()
      leader.continueHandOver()
      if isDue || leader.handOver != nil { post(leader.spares.release(), into: &output) }
    }
    isDue = false
    var hasRecords = false
    var hardState: HardState?
    while !effects.isEmpty {
      var batch = exchange(&effects, with: [])
      defer {
        batch.removeAll(keepingCapacity: true)
        if effects.isEmpty { effects = batch }
      }
      for effect in batch {
        switch effect {
        case .persist(let entries, let truncateFrom, let state):
          hasRecords = true
          if let state {
            hardState = state
            let promises = ReplicaPromises(replica: replica, state: state)
            output.records.append(.hardState(group: id.rawValue, promises.encoded()))
          }
          if let truncateFrom {
            output.records.append(.truncate(group: id.rawValue, from: truncateFrom.raw))
          }
          if !entries.isEmpty {
            output.records.append(
              .entries(
                group: id.rawValue,
                entries.map { LogEntry(index: $0.index.raw, term: $0.position.term.raw, payload: $0.encoded()) }))
          }
        case .send(let to, let message):
          if let leader, id != .catalog, leader.handOver == nil, leader.spares.hold(message, to: to) {
            turns.markLater(self)
          } else {
            if let held = leader?.spares.release(to: to), !held.isEmpty { post(held, into: &output) }
            post(CollectionOfOne((to: to, message: message)), into: &output)
          }
        case .committed(let through):
          announced = max(announced, through)
          // No request waits for a follower's store, and many entries in one batch cost it less.
          if leader != nil || id == .catalog { applyCommitted() } else { turns.markLater(self) }
          // A catalog change waits for every node to have it.
          if id == .catalog { raft.announceCommit(effects: &effects) }
        case .becameLeader(let term):
          environment.logger.info("leader", metadata: ["tablet": "\(id)", "term": "\(term.raw)"])
          leader = TabletLeader(of: self)
          refreshHorizon()
        case .steppedDown(let term, let leader):
          environment.logger.info(
            "leader no more",
            metadata: [
              "tablet": "\(id)", "term": "\(term.raw)",
              "leader": "\(leader?.node.description ?? "none")",
            ])
          self.leader.take()?.resign()
          isResting = false
        case .sendSnapshot(let to): turns.add(.serveLagging(id, follower: to))
        case .readReady(let context, let index): catchUps.leaderAnswered(context, index: index)
        case .readRefused(let context): catchUps.refused(context)
        case .leaderChanged, .configurationChanged: break
        }
      }
    }
    if hasRecords {
      output.persisted.append(
        TurnOutput.Persisted(tablet: id, replica: replica, position: raft.lastPosition, hardState: hardState))
    }
    leader?.serveWaitingReads()
    publishReadOffer()
    catchUps.applied(through: raft.appliedIndex)
  }

  private func post(_ messages: some Sequence<(to: ReplicaID, message: Message)>, into output: inout TurnOutput) {
    let commonIndex = raft.commonIndex()
    backlog.learn(commonIndex: commonIndex)
    for (to, message) in messages {
      output.messages[to.node, default: []].append(
        TurnOutput.Envelope(
          tablet: id, from: replica, to: to, message: message, senderRests: isResting, commonIndex: commonIndex,
          closed: leader == nil ? nil : closedTimes.newest))
    }
  }

  /// The log says that everything up to `position` is durable here.
  package func persisted(_ report: TurnOutput.Persisted) {
    guard !isRemoved, report.replica == replica else { return }
    raft.persisted(through: report.position, hardState: report.hardState, effects: &effects)
    turns.mark(self)
  }
}
