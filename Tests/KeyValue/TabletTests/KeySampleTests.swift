import Keys
import Schema
import Tablet
import Testing

@Suite("Where load is divided")
struct KeySampleTests {
  /// Of 200 transactions, one after the other.
  private func splitKey(_ keys: (Int) -> [Int]) -> UInt8? {
    var sample = KeySample()
    for number in 0..<200 {
      let transaction = TransactionID(start: .zero, client: UInt64(number), gateway: NodeID(1))
      for (position, key) in keys(number).enumerated() {
        sample.add(transaction, isFirst: position == 0, tick: UInt64(number)) {
          KeyRange(lower: [UInt8(key)], upper: [UInt8(key), 0])
        }
      }
    }
    return sample.splitKey?.first
  }

  @Test("In the middle of the requests, if few transactions cross it")
  func divides() throws {
    #expect(splitKey { [$0 % 100] } == 50)
    #expect((45...55).contains(try #require(splitKey { $0 % 20 == 0 ? [0, 99] : [$0 % 100] })))
  }

  @Test("Nowhere for one hot row, for keys that count up, or where a tenth of the transactions would cross")
  func refuses() {
    #expect(splitKey { [$0 % 10 == 0 ? $0 % 100 : 50] } == nil)
    #expect(splitKey { [$0] } == nil)
    #expect(splitKey { $0 % 10 == 0 ? [0, 99] : [$0 % 100] } == nil)
  }
}
