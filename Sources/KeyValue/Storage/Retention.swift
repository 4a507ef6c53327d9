import Glibc
import Keys

/// What a compaction may drop, as set by the tablet. A compaction works with the values of its start: both only ever
/// grow stricter, so an old value keeps too much, never too little.
struct Retention: Sendable {
  /// Readers ask for this time or a later one; an earlier read is refused above this module.
  var cutoff = HybridTime.zero
  /// Other document keys belong to another tablet since a split. Nil where all stay.
  var span: TabletSpan?
  /// Nil where all relations stay.
  var relations: KeptRelations?
  /// Older versions may lie in the files of a link.
  var keepsTombstones = false
}

/// The rule of history collection, stepped over the keys of one family in ascending order: for each one, whether it stays.
///
/// Among the versions of a document at or below the cutoff only the newest can be read by anyone, so the first such one
/// *covers* those behind it. That the covering version is in the same pass makes this safe in any compaction, also of
/// some files only: the pass that drops a version writes the one that covers it.
///
/// A covering tombstone reads the same as nothing at all, but only if there is nothing older anywhere else. A partial
/// compaction cannot know that, so tombstones go only in a pass over all files (`isFull`). Versions still in the
/// memtable are no danger: files are flushed in the order of writing, and what is written after a version of a document
/// is newer than it.
struct RetentionPass {
  private let retention: Retention
  private let isFull: Bool
  /// The document of the last version at or below the cutoff; the versions that follow for it are covered.
  private var coveredDocument: [UInt8] = []
  private var hasCovered = false
  /// The relation of the last document, and whether it stays.
  private var relation: (prefix: UInt64, isKept: Bool)?
  /// The gaps of that relation.
  private var gaps: [Keys.KeyRange] = []
  private let group: GroupID?
  /// The tablet's keys; in a colocation group, those of the last document's relation.
  private var own: Keys.KeyRange?
  private var ownPrefix: UInt64?

  init(_ retention: Retention, isFull: Bool) {
    self.retention = retention
    group = retention.span?.group
    own = retention.span?.hull
    self.isFull = isFull && !retention.keepsTombstones
    coveredDocument.reserveCapacity(128)
  }

  /// - Parameter tag: the first byte of the value, if it has one.
  mutating func keeps(_ family: ColumnFamily, key: Span<UInt8>, tag: UInt8?) -> Bool {
    if VersionedKey.isReserved(key) { return true }
    let document = key.extracting(droppingLast: VersionedKey.suffixByteCount)
    guard isOwn(document) else { return false }
    if let relations = retention.relations, let prefix = KeptRelations.prefix(of: document) {
      if relation?.prefix != prefix {
        (relation, gaps) = ((prefix, relations.keeps(prefix)), relations.gaps(in: prefix))
      }
      if relation?.isKept == false { return false }
      for gap in gaps {
        let (lower, upper) = (gap.lower, gap.upper)
        if document.isBefore(lower.span) { break }
        if document.isBefore(upper.span) { return false }
      }
    }

    // An intent is history only once its transaction is decided, and whoever decides it deletes it.
    guard family == .regular, let time = VersionedKey.time(of: key), time <= retention.cutoff else { return true }
    if hasCovered && document.isEqual(to: coveredDocument.span) { return false }
    hasCovered = true
    coveredDocument.assign(span: document)
    return !(isFull && tag == VersionTag.tombstone)
  }

  private mutating func isOwn(_ document: Span<UInt8>) -> Bool {
    if let group, let prefix = KeptRelations.prefix(of: document), prefix != ownPrefix {
      own = retention.span?.keys(in: group.storage(UInt32(truncatingIfNeeded: prefix)))
      ownPrefix = prefix
    }
    guard let lower = own?.lower, let upper = own?.upper else { return true }
    if document.isBefore(lower.span) { return false }
    return document.isBefore(upper.span)
  }
}

extension Span<UInt8> {
  /// Whether these bytes sort before the others, as `memcmp` sorts.
  package func isBefore(_ other: Span<UInt8>) -> Bool { order(to: other) < 0 }

  func isEqual(to other: Span<UInt8>) -> Bool { count == other.count && order(to: other) == 0 }

  private func order(to other: Span<UInt8>) -> Int {
    let order = unsafe withUnsafeBytes { mine in
      unsafe other.withUnsafeBytes { theirs in
        // `memcmp` must not get the null pointer of an empty span, not even for no bytes.
        guard let mine = mine.baseAddress, let theirs = theirs.baseAddress else { return CInt(0) }
        return unsafe memcmp(mine, theirs, Swift.min(count, other.count))
      }
    }
    return order == 0 ? count - other.count : Int(order)
  }
}
