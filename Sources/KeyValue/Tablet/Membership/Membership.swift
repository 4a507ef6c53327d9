import Coding
import Keys

/// Asks a tablet's leader for the members of its group, perhaps after a change of them. Replicas go by their numbers.
///
/// Format: tablet · a presence byte for the change · its tag · the replicas.
package struct MembershipRequest: Sendable {
  package var tablet: TabletID
  package var change: Change?

  package enum Change: Hashable, Sendable {
    /// A new replica gets the log, without a vote.
    case admit(UInt64)
    /// A replica without a vote is no member any more.
    case dismiss(UInt64)
    /// These vote from now on, and no others: one joint change.
    case vote([UInt64])
  }

  package init(tablet: TabletID, change: Change? = nil) {
    self.tablet = tablet
    self.change = change
  }
}

/// The members of a tablet's group, as its leader has them in its log.
package struct Membership: Hashable, Sendable {
  package var voters: Set<UInt64>
  package var learners: Set<UInt64>
  /// Learners that have nearly all of the log.
  package var caughtUp: Set<UInt64>
  /// Whether no other membership can come back. Until then nothing may be concluded from it, and nothing changed.
  package var isSettled: Bool

  package init(voters: Set<UInt64>, learners: Set<UInt64>, caughtUp: Set<UInt64>, isSettled: Bool) {
    self.voters = voters
    self.learners = learners
    self.caughtUp = caughtUp
    self.isSettled = isSettled
  }
}

extension MembershipRequest: Record {
  package static var blank: Self { Self(tablet: TabletID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.field(&change)
  }
}

extension MembershipRequest.Change: Record {
  package static var blank: Self { .vote([]) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var (tag, replicas): (UInt8, [UInt64]) =
      switch self {
      case .admit(let replica): (1, [replica])
      case .dismiss(let replica): (2, [replica])
      case .vote(let replicas): (3, replicas)
      }
    try coder.field(&tag)
    try coder.field(&replicas)
    guard coder.isReading else { return }
    switch (tag, replicas.count) {
    case (1, 1): self = .admit(replicas[0])
    case (2, 1): self = .dismiss(replicas[0])
    case (3, 1...): self = .vote(replicas)
    default: throw .malformed(what: "change of a membership")
    }
  }
}

extension Membership: Record {
  package static var blank: Self { Self(voters: [], learners: [], caughtUp: [], isSettled: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&voters)
    try coder.field(&learners)
    try coder.field(&caughtUp)
    try coder.field(&isSettled)
  }
}
