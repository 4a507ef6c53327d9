import Keys
import Storage

/// Finds the versions of ascending keys that lie close together by steps of one cursor. A seek for each key costs several times
/// as much.
struct RowSweep: ~Copyable {
  /// Fewer keys are looked up one by one, through the row cache.
  static let keysMin = 16
  static let stepsBeforeSeek = 12

  private(set) var cursor: Cursor
  /// Grows with each key that steps reach, and shrinks with each that takes a seek.
  private var credit = 4

  /// - Parameter keys: ascending, and not empty.
  init(over keys: [[UInt8]], in store: any Store) throws(StorageError) {
    cursor = try store.cursor(
      .regular, lower: keys[0], upper: KeyRange.successor(ofPrefix: keys[keys.count - 1]), pointPrefix: nil)
  }

  /// False once the keys have turned out to lie far apart: bloom filters then make look-ups cheaper.
  var isWorthwhile: Bool { credit > 0 }

  /// Moves to the newest version of a document at or before `time`.
  /// - Returns: whether there is one.
  mutating func find(_ documentKey: [UInt8], notAfter time: HybridTime) throws(StorageError) -> Bool {
    let key = time == .max ? documentKey : VersionedKey.encode(document: documentKey, time: time, writeID: .max)
    if try cursor.step(to: key, stepsMax: Self.stepsBeforeSeek) {
      credit += 1
    } else {
      credit -= 2
      try cursor.seek(to: key)
    }
    return cursor.isValid && VersionedKey.isVersion(cursor.keySpan, of: documentKey)
  }
}
