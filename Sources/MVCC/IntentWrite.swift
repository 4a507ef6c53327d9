import Coding
import Keys
import Schema
import Storage

/// A write that a large transaction has brought to the store before it is decided: an *intent*.
package struct IntentWrite: Hashable, Sendable {
  /// The statement that wrote.
  package var statement: UInt32
  /// How strongly the transaction has locked the row: the intent stands for the lock.
  package var strength: RowLockStrength
  package var document: DocumentWrite

  package init(statement: UInt32, strength: RowLockStrength, document: DocumentWrite) {
    self.statement = statement
    self.strength = strength
    self.document = document
  }
}

extension WriteBatch {
  /// Puts intents of the transaction with this mark.
  package mutating func put(_ intents: [IntentWrite], mark: HybridTime) {
    reserve(
      count: intents.count,
      byteCount: intents.reduce(0) { $0 + $1.document.byteCount + VersionedKey.suffixByteCount + 3 })
    for intent in intents {
      putVersion(
        .intents, of: intent.document.documentKey, time: mark, writeID: intent.statement,
        row: intent.document.packedRow, hasMoved: intent.document.hasMoved, lead: intent.strength.rawValue)
    }
  }
}

enum IntentValue {
  static func strength(of value: Span<UInt8>) throws(StorageError) -> RowLockStrength {
    guard value.count >= 2, let strength = RowLockStrength(rawValue: value[0]) else {
      throw .corrupt("an intent without a lock")
    }
    return strength
  }

  /// What the intent writes.
  static func write(of value: Span<UInt8>, at documentKey: [UInt8]) throws(StorageError) -> DocumentWrite {
    guard value.count >= 2 else { throw .corrupt("an intent without a tag") }
    switch value[1] {
    case VersionTag.tombstone:
      return DocumentWrite(documentKey: documentKey, packedRow: nil, hasMoved: value.count > 2)
    case VersionTag.row, VersionTag.rowAfterMove:
      let row = Array(copying: value.extracting(2...))
      return DocumentWrite(documentKey: documentKey, packedRow: row, hasMoved: value[1] == VersionTag.rowAfterMove)
    default: throw .corrupt("an intent with tag \(value[1])")
    }
  }
}

extension ByteWriter {
  package mutating func write(_ intents: [IntentWrite]) {
    writeArray(intents) { writer, intent in
      writer.writeVarint(UInt64(intent.statement))
      writer.write(intent.strength.rawValue)
      writer.write(intent.document)
    }
  }
}

extension ByteReader {
  package mutating func readIntentWrites() throws(CodingError) -> [IntentWrite] {
    try readArray(minimumSize: 4) { reader throws(CodingError) in
      let statement = try reader.readVarint32()
      guard let strength = RowLockStrength(rawValue: try reader.readByte()) else {
        throw .malformed(what: "lock strength of an intent")
      }
      return IntentWrite(statement: statement, strength: strength, document: try reader.readDocumentWrite())
    }
  }
}
