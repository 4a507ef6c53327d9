import Keys
import Schema
import Storage

/// Intersects the documents behind several key prefixes by the rest of their keys, as the lists of an inverted index need it.
///
/// The two sparsest lists lead, and each other one is only moved to the endings that those share. It compares stored keys and looks at no
/// version, so a deleted document counts as present.
struct SharedEndings {
  private final class List {
    let prefix: [UInt8]
    var cursor: Cursor
    /// The ending at which its first keys end. The later that is, the sparser the list probably is.
    var reach: [UInt8] = []

    init(_ range: KeyRange, in store: any Store) throws(StorageError) {
      prefix = range.lower
      cursor = try store.cursor(.regular, lower: range.lower, upper: range.upper, pointPrefix: nil)
    }

    @inline(__always) func withEnding(_ body: (UnsafeRawBufferPointer) -> Void) {
      Self.withEnding(under: cursor, behind: prefix.count, body)
    }

    @inline(__always) private static func withEnding(
      under cursor: borrowing Cursor, behind start: Int, _ body: (UnsafeRawBufferPointer) -> Void
    ) {
      let key = cursor.keySpan
      key.extracting(start..<max(start, key.count - VersionedKey.suffixByteCount)).withUnsafeBytes(body)
    }

    /// Negative, zero or positive, as its ending is before, at or behind the given one.
    func compare(to other: [UInt8]) -> Int {
      var order = 0
      withEnding { own in
        var index = 0
        let shared = min(own.count, other.count)
        while index < shared, own[index] == other[index] { index += 1 }
        order = index < shared ? Int(own[index]) - Int(other[index]) : own.count - other.count
      }
      return order
    }

    func copyEnding(to ending: inout [UInt8]) {
      withEnding { own in
        if ending.count == own.count {
          ending.withUnsafeMutableBytes { $0.copyMemory(from: own) }
        } else {
          ending = Array(own)
        }
      }
    }
  }

  /// A list with at most so many versions is taken as it is: reading its rows costs less than opening the other lists.
  private static let headCount = 24
  /// A seek costs about as much as so many steps.
  private static let stepsPerSeek = 8

  private let stepsMax: Int
  private(set) var stepCount = 0

  init(stepsMax: Int) { self.stepsMax = stepsMax }

  /// - Returns: nil beyond `stepsMax`.
  mutating func keys(in ranges: [KeyRange], of store: any Store) throws(StorageError) -> [[UInt8]]? {
    var lists: [List] = []
    for range in ranges {
      let list = try List(range, in: store)
      for _ in 0..<Self.headCount where list.cursor.isValid { try step(list) }
      guard list.cursor.isValid else { return try intersect([list]) }
      list.copyEnding(to: &list.reach)
      lists.append(list)
    }
    return try intersect(lists.sorted { KeyRange.isLess($1.reach, $0.reach) })
  }

  private mutating func intersect(_ lists: [List]) throws(StorageError) -> [[UInt8]]? {
    for list in lists { try seek(list, to: []) }
    let lead = lists[0]
    var (keys, ending): ([[UInt8]], [UInt8]) = ([], [])
    candidates: while lead.cursor.isValid {
      guard stepCount < stepsMax else { return nil }
      lead.copyEnding(to: &ending)
      for list in lists.dropFirst() {
        guard let order = try advance(list, to: ending) else { return keys }
        if order == 0 { continue }
        list.copyEnding(to: &ending)
        _ = try advance(lead, to: ending)
        continue candidates
      }
      if keys.last?.dropFirst(lead.prefix.count).elementsEqual(ending) != true { keys.append(lead.prefix + ending) }
      try step(lead)
    }
    return keys
  }

  /// Moves a list to its first ending that is not before the given one.
  /// - Returns: how the two compare; nil where the list has run out.
  private mutating func advance(_ list: List, to ending: [UInt8]) throws(StorageError) -> Int? {
    var steps = 0
    while list.cursor.isValid {
      let order = list.compare(to: ending)
      if order >= 0 { return order }
      steps += 1
      if steps == Self.stepsPerSeek { try seek(list, to: ending) } else { try step(list) }
    }
    return nil
  }

  private mutating func step(_ list: List) throws(StorageError) {
    stepCount += 1
    try list.cursor.next()
  }

  private mutating func seek(_ list: List, to ending: [UInt8]) throws(StorageError) {
    stepCount += Self.stepsPerSeek
    try list.cursor.seek(to: list.prefix + ending)
  }
}

extension RowReader {
  /// See `LeaderRows.intersect`.
  package func intersect(_ ranges: [KeyRange], stepsMax: Int) throws(MVCCError) -> Intersection? {
    guard overlay == nil else { return nil }
    var search = SharedEndings(stepsMax: stepsMax)
    let keys: [[UInt8]]?
    do { keys = try search.keys(in: ranges, of: store) } catch { throw .storage(error) }
    guard let keys else { throw .tooManyVersions }
    return Intersection(keys: keys, stepCount: search.stepCount)
  }
}
