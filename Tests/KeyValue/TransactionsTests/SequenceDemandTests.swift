import Schema
import Testing
import Transactions

@Suite("The size of a node's ranges of a sequence")
struct SequenceDemandTests {
  private static let second: UInt64 = 1_000_000_000

  /// The sizes after ranges that arrive at these times.
  private func counts(at times: [UInt64], of sequence: SequenceDescriptor = SequenceDescriptor(), upTo last: Int64 = 1)
    -> [Int64]
  {
    var demand = SequenceDemand()
    return times.map { time in
      demand.received(upTo: last, of: sequence, at: time)
      return demand.count
    }
  }

  @Test("doubles while they are brief, stays while they last seconds, and begins again after a pause")
  func follows() {
    #expect(counts(at: [0, 1, 2, 3 * Self.second, 20 * Self.second]) == [100, 200, 400, 400, 100])
    #expect(counts(at: Array(0..<30)).last == SequenceDemand.countMax)
  }

  @Test("is a small part of what is left, in either direction")
  func nearEnd() {
    let times: [UInt64] = Array(0..<30)
    #expect(counts(at: times, upTo: .max - 1_024_000).last == 1_000)
    #expect(counts(at: times, upTo: .max).last == 100)
    let falling = SequenceDescriptor(start: -1, increment: -2, minimum: .min, maximum: .max)
    #expect(counts(at: times, of: falling, upTo: .min + 1_024_000).last == 500)
    #expect(counts(at: times, of: falling, upTo: .max).last == SequenceDemand.countMax)
  }
}
