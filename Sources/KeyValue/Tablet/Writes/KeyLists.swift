import Coding
import Keys

extension RandomAccessCollection where Index == Int {
  /// A binary search among elements that ascend by their keys.
  /// - Returns: `endIndex` where all are before the key.
  func firstIndex(notBefore key: [UInt8], by keyOf: (Element) -> [UInt8]) -> Int {
    partitionPoint { KeyRange.isLess(keyOf($0), key) }
  }
}

extension [[UInt8]] {
  /// The least key and the greatest.
  var extremes: (first: [UInt8], last: [UInt8])? {
    if isEmpty { return nil }
    var (first, last) = (0, 0)
    for place in 1..<count {
      if KeyRange.isLess(self[last], self[place]) {
        last = place
      } else if KeyRange.isLess(self[place], self[first]) {
        first = place
      }
    }
    return (self[first], self[last])
  }
}
