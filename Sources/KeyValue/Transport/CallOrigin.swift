import Scheduling

/// Where a call queues at the node that gets it. It travels in the upper 17 bits of the call's id.
package struct CallOrigin: Sendable {
  let database: DatabaseTag
  let rank: AdmissionQueue.Rank

  /// Leaves the id as it is.
  package static let unknown = CallOrigin(database: .unknown, rank: .continuing)

  private static let newBit: UInt64 = 1 << 47

  package init(database: DatabaseTag, rank: AdmissionQueue.Rank) {
    self.database = database
    self.rank = rank
  }

  init(ofCall id: UInt64) {
    self.init(database: DatabaseTag(rawValue: UInt16(id >> 48)), rank: id & Self.newBit == 0 ? .continuing : .new)
  }

  func callID(_ number: UInt64) -> UInt64 {
    UInt64(database.rawValue) << 48 | (rank == .new ? Self.newBit : 0) | number
  }
}
