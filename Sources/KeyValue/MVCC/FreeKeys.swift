import Keys
import Storage

/// Keys between two stored documents: the store has nothing of them. Rows that are inserted in key order mostly lie between the
/// same two, so one search serves many of them.
struct FreeKeys {
  /// Fewer keys are looked up one by one.
  static let keysMin = 32

  private var known = KeyRange(lower: [], upper: [])
  /// Where the search ends.
  private let end: [UInt8]
  /// Rows that the last search has served.
  private var servedCount = 0
  /// Searches that may still serve too few: keys that come at random are better looked up one by one.
  private var timeout = 2
  private static let worthwhileCount = 16

  init(before end: [UInt8]) { self.end = end }

  /// Whether there is certainly no version of a document; if not, it has to be looked up.
  mutating func contains(_ documentKey: [UInt8], in store: any Store) throws(StorageError) -> Bool {
    if known.contains(documentKey) {
      servedCount += 1
      return true
    }
    if servedCount < Self.worthwhileCount { timeout -= 1 }
    guard timeout >= 0 else { return false }
    let cursor = try store.cursor(.regular, lower: documentKey, upper: end, pointPrefix: nil)
    var next = end
    if cursor.isValid {
      guard let document = VersionedKey.split(cursor.key)?.document else {
        throw .corrupt("a version's key is too short")
      }
      next = document
    }
    known = KeyRange(lower: documentKey, upper: next)
    servedCount = 1
    return !known.isEmpty
  }
}
