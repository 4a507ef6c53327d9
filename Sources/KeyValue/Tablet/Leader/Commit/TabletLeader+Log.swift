import DequeModule
import Keys
import Raft

/// Operations on their way through the log: proposed at the end of a turn, answered when they are applied.
extension TabletLeader {
  /// Proposes what was evaluated in this turn; writes that waited together share an entry.
  func proposeQueued() {
    if !queue.isEmpty { queuePostponed() }
    while case let ready = leaseHolders?.advance() ?? queue.count, ready > 0 {
      var bytes = 0
      var count = 0
      while count < ready, count == 0 || bytes < environment.settings.commandBytesMax {
        bytes += queue[count].byteCount
        count += 1
      }
      let batch = Array(queue.prefix(count))
      queue.removeFirst(count)
      leaseHolders?.release(batch)
      let command = LogCommand(writes: batch.map(\.record))
      tablet.refreshHorizon()
      switch isSealed ? .transferring : tablet.raft.propose([command.encoded()], effects: &tablet.effects) {
      case .accepted(let first, let term):
        environment.counters.proposed(records: batch.count)
        let entry = InFlightEntry(index: first.raw, term: term.raw, operations: batch, command: command)
        inFlight.append(entry)
        turns.spans.proposed(entry)
        handOn(locksOf: entry)
      case .notLeader: for operation in batch { refuse(operation, .notLeader(hint: tablet.leaderNode)) }
      case .overloaded, .transferring: for operation in batch { refuse(operation, .notReady) }
      }
    }
  }

  private enum Refusal {
    case notLeader(hint: NodeID?)
    case notReady
  }

  /// It was not proposed: nothing happened.
  private func refuse(_ operation: LoggedOperation, _ refusal: Refusal) {
    switch operation {
    case .write(let write):
      switch refusal {
      case .notLeader(let hint): complete(write, .notLeader(hint: hint))
      case .notReady: complete(write, .notReady)
      }
    case .step(let step):
      refused(step)
      switch refusal {
      case .notLeader(let hint): answer(step, .notLeader(hint: hint))
      case .notReady: answer(step, .notReady)
      }
    }
  }

  /// The command that this leader has proposed there, which it can apply without decoding it.
  func proposedCommand(at position: LogPosition) -> LogCommand? {
    guard let first = inFlight.first?.index, first <= position.index.raw else { return nil }
    let place = Int(position.index.raw - first)
    guard place < inFlight.count else { return nil }
    let entry = inFlight[place]
    return entry.index == position.index.raw && entry.term == position.term.raw ? entry.command : nil
  }

  /// The store has everything through `index`: the operations that waited for it are answered.
  func applied(through index: LogIndex, ending ended: [TransactionID]) {
    unapplied.applied(through: index.raw)
    for transaction in ended { letGo(of: transaction) }
    while let first = inFlight.first, first.index <= index.raw {
      inFlight.removeFirst()
      turns.spans.applied(first)
      for operation in first.operations {
        switch operation {
        case .write(let write): complete(write, write.answer)
        case .step(let step): applied(step)
        }
      }
    }
    answerLate(through: index.raw)
    // The holders of read leases wait for the entries, and for the next notice.
    if leaseHolders != nil { tablet.raft.announceCommit(effects: &tablet.effects) }
    if handOver != nil || leaseHolders != nil { turns.mark(tablet) }
  }
}
