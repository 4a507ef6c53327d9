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

enum IntentValue {
  static func strength(of value: Span<UInt8>) throws(StorageError) -> RowLockStrength {
    guard value.count >= 2, let strength = RowLockStrength(rawValue: value[0]) else {
      throw .corrupt("an intent without a lock")
    }
    return strength
  }

  /// Behind the tag of such an intent comes a `DocumentWrite` as the log has it, without its key.
  static func hasSteps(_ value: Span<UInt8>) -> Bool { value.count >= 2 && value[1] == VersionTag.steps }

  /// What the tag of any other one says. A row follows the tag.
  static func form(of value: Span<UInt8>) throws(StorageError) -> (isDeletion: Bool, fate: RowFate) {
    guard value.count >= 2 else { throw .corrupt("an intent without a tag") }
    guard value[1] <= VersionTag.rowAfterDelete else { throw .corrupt("an intent with tag \(value[1])") }
    return (value[1] == VersionTag.tombstone, VersionTag.fate(value.extracting(1...)))
  }

  /// What the intent writes.
  static func write(of value: Span<UInt8>, at documentKey: [UInt8]) throws(StorageError) -> DocumentWrite {
    if hasSteps(value) {
      var keyless = Array(copying: value.extracting(1...))
      keyless[0] = 0
      var reader = ByteReader(keyless)
      guard var write = try? reader.readDocumentWrite() else { throw .corrupt("an intent with damaged steps") }
      write.documentKey = documentKey
      return write
    }
    let (isDeletion, fate) = try form(of: value)
    let row = isDeletion ? nil : Array(copying: value.extracting(2...))
    return DocumentWrite(documentKey: documentKey, packedRow: row, fate: fate)
  }
}
