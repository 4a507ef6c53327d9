import Keys
import Values

/// Where commands get their rows: from a tablet at its leader, or from what a transaction has fetched.
///
/// No call waits. A source that does not have the answer throws, and its owner decides whether the command runs again.
protocol KeyRowSource: AnyObject {
  /// Whether `head` locks.
  var locks: Bool { get }

  func table(of database: Int) throws -> KeyTable

  func head(of key: Bytes, at documentKey: Bytes, in table: KeyTable) throws -> Row?

  /// The command is about to read these heads, which its arguments do not name.
  func prefetch(heads keys: [Bytes], in table: KeyTable) throws

  /// Rows of a collection whose head the request has.
  func members(at documentKeys: [Bytes], in table: KeyTable) throws -> [Row?]

  func page(_ query: PageQuery) throws -> Page

  /// The command has taken a head for expired. That is only final under the key's lock: a writer that began in time may keep the key.
  func met(expired head: Row, in table: KeyTable) throws

  /// The command keeps so many more bytes in memory, or computes over them.
  func hold(bytes: Int) throws

  /// A step of a long command is over, and the request has so many bytes of unwritten changes.
  func stepEnded(changedBytes: Int) throws
}

/// The first rows of a range, or the last ones.
struct PageQuery {
  let table: KeyTable
  var range: KeyRange
  var isBackward = false
  var withValues = true
  /// A source may yield fewer.
  var limit = Int.max
  /// Restricts a forward query to these ranges, which are sorted and disjoint.
  var parts: [KeyRange]?

  /// What a source reads.
  var ranges: [KeyRange] { parts?.intersection(range) ?? [range] }

  /// The query for as many first parts as one request should have; nil where nothing is left to read.
  var front: PageQuery? {
    if range.isEmpty { return nil }
    guard let parts else { return self }
    guard let last = parts[parts.count(endingBy: range.lower)...].prefix(256).last else { return nil }
    var front = self
    front.range.upper = last.upper
    return front
  }
}

struct Page {
  var rows: [Row]
  /// False where the range may have more rows. The page then has at least one.
  var isLast: Bool
}
