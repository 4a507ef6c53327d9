import Coding
import Keys
import MVCC

/// The documents of a large commit, made ahead of its time. The leader assigns that time on its loop, and then only fills it in.
package struct CommitDocuments: Sendable {
  private var documents: [DocumentWrite]
  /// Where the rows have the time.
  private var places: [(document: Int, offset: Int)] = []

  /// Makes the documents for two times that differ in every byte, and notes where they differ.
  /// - Returns: nil where they differ in anything but these times.
  package init?(about time: HybridTime, make: (HybridTime) -> [DocumentWrite]) {
    let otherTime = HybridTime(rawValue: time.rawValue ^ 0x0101_0101_0101_0101)
    let (ownBytes, others) = (Self.bytes(of: time), make(otherTime))
    documents = make(time)
    for (place, (own, other)) in zip(documents, others).enumerated() {
      guard let row = own.packedRow, let otherRow = other.packedRow, row != otherRow else { continue }
      var offset = 0
      while offset + ownBytes.count <= min(row.count, otherRow.count) {
        let isTime = row[offset] != otherRow[offset]
        if isTime { places.append((place, offset)) }
        offset += isTime ? ownBytes.count : 1
      }
    }
    guard at(otherTime) == others, at(time) == documents else { return nil }
  }

  package func at(_ time: HybridTime) -> [DocumentWrite] {
    var documents = documents
    let bytes = Self.bytes(of: time)
    for (place, offset) in places {
      documents[place].packedRow?.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    }
    return documents
  }

  private static func bytes(of time: HybridTime) -> [UInt8] {
    var writer = ByteWriter()
    writer.writeFixed(time.rawValue)
    return writer.bytes
  }
}
