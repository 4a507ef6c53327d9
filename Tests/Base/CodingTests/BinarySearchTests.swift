import Coding
import Testing

@Suite("Binary search")
struct BinarySearchTests {
  @Test("finds what a linear search finds, also in a slice", arguments: 0...9)
  func agreesWithLinearSearch(count: Int) {
    let numbers = (0..<count).map { $0 / 2 * 2 }
    for start in 0...count {
      let slice = numbers[start...]
      for wanted in -1...count + 1 {
        #expect(slice.partitionPoint { $0 < wanted } == slice.firstIndex { $0 >= wanted } ?? count)
      }
    }
  }
}
