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
}
