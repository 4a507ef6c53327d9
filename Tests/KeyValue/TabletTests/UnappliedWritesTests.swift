import Keys
import MVCC
import Tablet
import Testing

@Suite("Rows whose locks were handed on before their writes are applied")
struct UnappliedWritesTests {
  private func write(_ key: UInt8, _ value: UInt8?) -> DocumentWrite {
    DocumentWrite(documentKey: [key], packedRow: value.map { [$0] })
  }

  private func time(_ microseconds: UInt64) -> HybridTime { HybridTime(rawValue: microseconds << 12) }

  @Test("The last write of a row counts, until it is applied")
  func lastCounts() {
    var writes = UnappliedWrites()
    #expect(writes.isEmpty && writes.lastIndex(of: [[1]]) == 0)
    writes.handOn([HashedKey([1]), HashedKey([2])], writing: [write(1, 10), write(2, 20)], at: time(5), index: 7)
    writes.handOn([HashedKey([1])], writing: [write(1, nil)], at: time(6), index: 9)
    #expect(writes.lastIndex(of: [[1], [2], [3]]) == 9 && writes.lastIndex(of: [[2]]) == 7)
    #expect(writes.time(of: [1]) == time(6) && writes.time(of: [2]) == time(5) && writes.time(of: [3]) == nil)
    #expect(writes.documents(among: [[1], [2], [3]]) == [[1]: write(1, nil), [2]: write(2, 20)])

    // Applied up to the first entry: the second one's delete is what counts still.
    writes.applied(through: 8)
    #expect(writes.documents(among: [[1], [2]]) == [[1]: write(1, nil)])
    #expect(writes.lastIndex(of: [[2]]) == 0 && !writes.isEmpty)
    writes.applied(through: 9)
    #expect(writes.isEmpty)
  }

  @Test("Of two writes of a row in one entry, the later one counts")
  func sameEntry() {
    var writes = UnappliedWrites()
    writes.handOn([HashedKey([1])], writing: [write(1, 10)], at: time(5), index: 7)
    writes.handOn([HashedKey([1])], writing: [write(1, 11)], at: time(6), index: 7)
    #expect(writes.documents(among: [[1]]) == [[1]: write(1, 11)])
    writes.applied(through: 7)
    #expect(writes.isEmpty)
  }

  @Test("A row that was locked and not written has no write, but an entry to wait for")
  func onlyLocked() {
    var writes = UnappliedWrites()
    writes.handOn([HashedKey([1]), HashedKey([2])], writing: [write(2, 20)], at: time(5), index: 7)
    #expect(writes.lastIndex(of: [[1]]) == 7 && writes.time(of: [1]) == nil && writes.documents(among: [[1]]) == [:])
    // What was written before it was locked counts still.
    writes.handOn([HashedKey([2])], writing: [], at: .zero, index: 9)
    writes.applied(through: 7)
    #expect(writes.lastIndex(of: [[1]]) == 0 && writes.lastIndex(of: [[2]]) == 9)
    #expect(writes.documents(among: [[2]]) == [[2]: write(2, 20)] && writes.time(of: [2]) == time(5))
  }
}
