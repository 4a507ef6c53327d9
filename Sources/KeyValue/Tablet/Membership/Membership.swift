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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeVarint(tablet.rawValue)
    writer.writeOptional(change) { writer, change in
      let (tag, replicas): (UInt8, [UInt64]) =
        switch change {
        case .admit(let replica): (1, [replica])
        case .dismiss(let replica): (2, [replica])
        case .vote(let replicas): (3, replicas)
        }
      writer.write(tag)
      writer.writeArray(replicas) { $0.writeVarint($1) }
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    change = try reader.readOptional { reader throws(CodingError) in
      let tag = try reader.readByte()
      let replicas = try reader.readArray { reader throws(CodingError) in try reader.readVarint() }
      switch (tag, replicas.count) {
      case (1, 1): return .admit(replicas[0])
      case (2, 1): return .dismiss(replicas[0])
      case (3, 1...): return .vote(replicas)
      default: throw .malformed(what: "change of a membership")
      }
    }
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

  package func write(to writer: inout ByteWriter) {
    for replicas in [voters, learners, caughtUp] { writer.writeArray(replicas.sorted()) { $0.writeVarint($1) } }
    writer.write(isSettled)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    func replicas(_ reader: inout ByteReader) throws(CodingError) -> Set<UInt64> {
      Set(try reader.readArray { reader throws(CodingError) in try reader.readVarint() })
    }
    voters = try replicas(&reader)
    learners = try replicas(&reader)
    caughtUp = try replicas(&reader)
    isSettled = try reader.readBool()
  }
}
