import Keys
import Raft
import Schema
import Tablet
import Testing

@Suite("A holder of a read lease")
struct ReadLeaseTests {
  private func notice(_ number: UInt64, applied: UInt64, writing keys: [UInt8] = [], ends: Bool = false) -> WriteNotice
  {
    WriteNotice(
      tablet: TabletID(1_001), stamp: .init(term: 1, number: number), applied: LogIndex(applied),
      keys: keys.map { KeyRange(lower: [$0], upper: [$0, 0]) }, endsLease: ends)
  }

  /// Those of the keys 1 and 2 that it may read.
  private func readable(_ lease: ReadLease, applied: UInt64) -> [UInt8] {
    [1, 2].filter { lease.hasAllWrites(of: .points([[$0]]), applied: LogIndex(applied)) }
  }

  @Test("leaves a key to the leader from its notice until its replica has the write")
  func awaitsLog() {
    var lease = ReadLease()
    lease.granted(with: notice(1, applied: 5), epoch: 0, applied: LogIndex(5))
    lease.heard(notice(2, applied: 5, writing: [1]), applied: LogIndex(5))
    #expect(readable(lease, applied: 5) == [2])
    lease.heard(notice(3, applied: 6), applied: LogIndex(5))
    #expect(readable(lease, applied: 5) == [2])
    #expect(readable(lease, applied: 6) == [1, 2])
  }

  @Test("heeds the notices that have overtaken its grant", arguments: [false, true])
  func lateGrant(ends: Bool) {
    var lease = ReadLease()
    lease.heard(notice(2, applied: 6, writing: [2], ends: ends), applied: LogIndex(5))
    lease.granted(with: notice(1, applied: 5, writing: [1]), epoch: 0, applied: LogIndex(5))
    #expect(lease.isHeld(in: 0) == !ends)
    #expect(!lease.isHeld(in: 1))
    #expect(readable(lease, applied: 5).isEmpty)
    #expect(readable(lease, applied: 6) == [1])
  }
}
