/// How much some writes of documents come to.
package struct WriteTally: Hashable, Sendable {
  package private(set) var count = 0
  package private(set) var deletedCount = 0
  /// Of their keys and rows.
  package private(set) var byteCount = 0

  package init(of documents: [DocumentWrite] = []) { for document in documents { add(document) } }

  mutating func add(_ document: DocumentWrite) {
    add(byteCount: document.byteCount, isDeletion: document.packedRow == nil)
  }

  mutating func add(byteCount: Int, isDeletion: Bool) {
    count += 1
    self.byteCount += byteCount
    if isDeletion { deletedCount += 1 }
  }
}
