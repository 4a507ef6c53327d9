/// The part of the key space in which the relations of one colocation group share their tablets.
///
/// It is the first number of their storage ids. So a storage is a member from its first row to its last reader, and a key alone
/// tells its group.
package struct GroupID: Hashable, Comparable, Sendable {
  private let firstNumber: UInt32
  private static var firstNumbers: Range<UInt32> { 0xc000_0000..<0xff00_0000 }

  /// - Parameter number: drawn as that of a storage is.
  package init(drawn number: UInt32) {
    precondition(number < Self.firstNumbers.count, "no number is left for a colocation group")
    firstNumber = Self.firstNumbers.lowerBound + number
  }

  package init?(firstNumber: UInt32) {
    guard Self.firstNumbers.contains(firstNumber) else { return nil }
    self.firstNumber = firstNumber
  }

  /// The group of a key or a position (`TabletSpan`); nil where it lies in none.
  package init?(startOf key: [UInt8]) {
    guard key.count >= Self.byteCount, key[0] >= 0xc0 else { return nil }
    self.init(firstNumber: key.number(at: 0))
  }

  package static var byteCount: Int { 4 }

  package static func < (a: Self, b: Self) -> Bool { a.firstNumber < b.firstNumber }

  package var drawnNumber: UInt32 { firstNumber - Self.firstNumbers.lowerBound }

  /// All keys of all its members.
  package var keys: KeyRange { KeyRange(lower: .init(number: firstNumber), upper: .init(number: firstNumber + 1)) }

  package func storage(_ number: UInt32) -> StorageID { StorageID(table: firstNumber, index: number) }

  /// The member that has one of its keys.
  package func storage(of key: [UInt8]) -> StorageID { storage(key.number(at: Self.byteCount)) }
}

extension StorageID {
  package var group: GroupID? { GroupID(firstNumber: table) }
}

extension [UInt8] {
  fileprivate init(number: UInt32) { self = Swift.withUnsafeBytes(of: number.bigEndian) { Array($0) } }

  /// Four bytes, the highest first. Missing ones count as zeros.
  func number(at offset: Int) -> UInt32 {
    var number: UInt32 = 0
    for place in offset..<offset + 4 { number = number << 8 | UInt32(place < count ? self[place] : 0) }
    return number
  }
}
