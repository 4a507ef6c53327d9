import Coding
import Keys
import Values

/// The writes of a mutation that is being evaluated: each document once, in the order in which they were first met.
package struct PendingWrites {
  package private(set) var writes: [DocumentWrite] = []
  /// Whether they came in key order so far, as those of a load do. Then they are searched as they are.
  private var isInOrder = true
  /// Where each document is among them, if they are out of order.
  private var places: [[UInt8]: Int] = [:]
  private var byteCount = 0
  private let limits: MutationLimits

  package init(limits: MutationLimits) { self.limits = limits }

  /// What the mutation has made of a document so far; nil if nothing.
  package subscript(documentKey: [UInt8]) -> DocumentWrite? { place(of: documentKey).map { writes[$0] } }

  private func place(of documentKey: [UInt8]) -> Int? {
    guard isInOrder else { return places[documentKey] }
    guard let last = writes.last, !KeyRange.isLess(last.documentKey, documentKey) else { return nil }
    let place = binarySearch(in: 0..<writes.count - 1) { KeyRange.isLess(writes[$0].documentKey, documentKey) }
    return writes[place].documentKey == documentKey ? place : nil
  }

  /// - Throws: 54000 if the mutation grows beyond its limits.
  package mutating func put(_ write: DocumentWrite) throws(SQLError) {
    guard write.byteCount <= MutationLimits.rowBytesMax else {
      throw SQLError(
        .programLimitExceeded, "row is too big: size \(write.byteCount), maximum size \(MutationLimits.rowBytesMax)",
        hint: "Store a large value in several rows.")
    }
    // Before this write: a large row fits behind some small ones.
    guard byteCount <= limits.bytesMax else { throw limits.error }
    byteCount += write.byteCount
    if let place = place(of: write.documentKey) {
      byteCount -= writes[place].byteCount
      writes[place] = write
    } else {
      if isInOrder, let last = writes.last, KeyRange.isLess(write.documentKey, last.documentKey) {
        isInOrder = false
        for (place, write) in writes.enumerated() { places[write.documentKey] = place }
      }
      if !isInOrder { places[write.documentKey] = writes.count }
      writes.append(write)
    }
    guard writes.count <= limits.writesMax else { throw limits.error }
  }
}
