import Coding
import Keys
import MVCC
import Schema
import Storage

/// The nodes that may hold a read lease of a tablet, each with its epoch. It is a document of the tablet, so every later leader has it.
///
/// Format: count · for each node in ascending order: number · epoch.
package struct LeaseRoll: Hashable, Sendable {
  package var epochs: [NodeID: UInt64]

  /// Storage 0 is no relation's.
  private static let key: [UInt8] = [0, 0, 0, 0, 0x68, 0, 0, 0, 0]

  package init(epochs: [NodeID: UInt64]) { self.epochs = epochs }

  var document: DocumentWrite { DocumentWrite(documentKey: Self.key, packedRow: encoded()) }

  /// The newest version; empty where the store has none.
  init(in store: any Store) throws {
    let cursor = try store.cursor(.regular, lower: Self.key, upper: KeyRange(prefix: Self.key)?.upper, pointPrefix: nil)
    if cursor.isValid {
      try self.init(decodingStartOf: Array(cursor.value.dropFirst()))
    } else {
      self.init(epochs: [:])
    }
  }
}

extension LeaseRoll: Record {
  package static var blank: Self { Self(epochs: [:]) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&epochs)
  }
}
