import Keys
import Storage

/// One version of a document as a store has it, whatever its time.
package struct StoredVersion: Hashable, Sendable {
  /// A `VersionedKey`.
  package var key: [UInt8]
  package var value: [UInt8]
  package init(key: [UInt8], value: [UInt8]) {
    self.key = key
    self.value = value
  }

  var byteCount: Int { key.count + value.count }
}

/// Some of what a tablet takes over from others, for its log.
package struct TakenRows: Hashable, Sendable {
  package var versions: [StoredVersion]
  /// Whether it has everything with this. Nothing is taken over behind that.
  package var isLast: Bool
  /// The tablet that had the rows may have collected their history up to this time.
  package var historyCutoff: HybridTime
  package init(versions: [StoredVersion], isLast: Bool, historyCutoff: HybridTime) {
    self.historyCutoff = historyCutoff
    self.versions = versions
    self.isLast = isLast
  }
}

/// Some of what a tablet has that is taken over, with all their history.
package struct SurrenderedRows: Hashable, Sendable {
  package var versions: [StoredVersion]
  package var isLast: Bool
  /// Whatever the tablet wrote, and every read that it served, is before this or at it.
  package var time: HybridTime
  package var historyCutoff: HybridTime
}
