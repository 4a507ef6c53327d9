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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeArray(epochs.sorted { $0.key < $1.key }) { writer, entry in
      writer.writeVarint(UInt64(entry.key.rawValue))
      writer.writeVarint(entry.value)
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    let entries = try reader.readArray { reader throws(CodingError) in
      (NodeID(try reader.readNarrow()), try reader.readVarint())
    }
    epochs = Dictionary(entries, uniquingKeysWith: max)
  }

  /// The newest version; empty where the store has none.
  init(in store: any Store) throws {
    let cursor = try store.cursor(.regular, lower: Self.key, upper: KeyRange(prefix: Self.key)?.upper, pointPrefix: nil)
    if cursor.isValid {
      try self.init(decoding: Array(cursor.value.dropFirst()))
    } else {
      self.init(epochs: [:])
    }
  }
}
