import Keys
import MVCC
import Schema

/// Yields the rows that a set of files has, in key order: whole files with the changes of later increments laid over them.
///
/// It keeps the changes of a window of keys in memory. Where they are too many, the window is narrowed, and the next ones read the
/// changes from a `ChangeSpool`.
package final class ChainReader: @unchecked Sendable {
  // `@unchecked`: one thread at a time uses it.
  private let files: FileSet
  private let content: (DataFile) throws -> [UInt8]
  private let changeBytesMax: Int
  /// Nil where one window will have all changes.
  private let spool: ChangeSpool?
  /// By the name of their file.
  private var spooled: [String: [ChangeSpool.Piece]] = [:]
  /// What is left, in key order, each range with the whole file that it begins from.
  private var segments: ArraySlice<(range: KeyRange, file: DataFile?)>
  /// The changes before `windowEnd` that are not yielded yet, sorted. An empty row is a deletion.
  private var changes: ArraySlice<(key: [UInt8], row: [UInt8])> = []
  private var windowEnd: [UInt8] = []
  /// The whole file that was read last, at its first entry that is not yielded yet.
  private var base: (name: String, entries: VersionRun.Entries, isValid: Bool)?

  /// - Parameter ranges: those that `files` was made for.
  package init(
    _ files: FileSet, ranges: [KeyRange], changeBytesMax: Int = 128 << 20, spool: ChangeSpool? = nil,
    content: @escaping (DataFile) throws -> [UInt8]
  ) {
    (self.files, self.content, self.changeBytesMax) = (files, content, changeBytesMax)
    // In memory a small row takes several times its bytes.
    let changeBytes = files.parts.reduce(0) { $0 + ($1.file.isWhole ? 0 : $1.file.contentBytes) }
    self.spool = changeBytes > changeBytesMax / 4 ? spool : nil
    let whole = files.parts.filter(\.file.isWhole).flatMap { part in
      part.ranges.map { (range: $0, file: Optional(part.file)) }
    }
    let new = ranges.subtracting(whole.map(\.range).merged).map { (range: $0, file: DataFile?.none) }
    segments = (whole + new).sorted { KeyRange.isLess($0.range.lower, $1.range.lower) }[...]
  }

  /// - Returns: the bytes of a `VersionRun` without deletions, perhaps none; nil at the end.
  package func next() throws -> [UInt8]? {
    guard let (whole, file) = segments.first else { return nil }
    if !KeyRange.isLess(whole.lower, windowEnd) { try readChanges(from: whole.lower) }
    let range = whole.intersection(KeyRange(lower: [], upper: windowEnd))
    if range == whole { segments.removeFirst() } else { segments[segments.startIndex].range.lower = range.upper }

    let isUnchanged = changes.first.map { !KeyRange.isLess($0.key, range.upper) } ?? true
    if let file, file.ranges == [range], isUnchanged { return try content(file) }

    var run = VersionRun()
    /// - Returns: whether the last of them was of this very key.
    func yieldChanges(through key: [UInt8]) -> Bool {
      var isMet = false
      while let change = changes.first, !KeyRange.isLess(key, change.key), KeyRange.isLess(change.key, range.upper) {
        if !change.row.isEmpty { run.append(change.key, time: .zero, row: change.row[...]) }
        isMet = change.key == key
        changes.removeFirst()
      }
      return isMet
    }
    if let file {
      var (_, entries, isValid) = try base.take().flatMap { $0.name == file.name ? $0 : nil } ?? open(file)
      while isValid, KeyRange.isLess(entries.key, range.upper) {
        if !KeyRange.isLess(entries.key, range.lower), !yieldChanges(through: entries.key) {
          run.append(entries.key, time: .zero, row: entries.row)
        }
        isValid = try entries.next()
      }
      base = (file.name, entries, isValid)
    }
    _ = yieldChanges(through: range.upper)
    return run.bytes
  }

  private func open(_ file: DataFile) throws -> (name: String, entries: VersionRun.Entries, isValid: Bool) {
    var entries = VersionRun.Entries(of: try content(file))
    let isValid = try entries.next()
    return (file.name, entries, isValid)
  }

  private func readChanges(from start: [UInt8]) throws {
    var (newest, byteCount): ([[UInt8]: [UInt8]], Int) = ([:], 0)
    windowEnd = KeyRange.everything.upper
    for part in files.parts where !part.file.isWhole {
      var ranges = part.ranges.intersection(KeyRange(lower: start, upper: windowEnd))[...]
      if ranges.isEmpty { continue }
      var entries = VersionRun.Entries(of: try versions(of: part.file, in: KeyRange(lower: start, upper: windowEnd)))
      while !ranges.isEmpty, try entries.next() {
        while let first = ranges.first, !KeyRange.isLess(entries.key, first.upper) { ranges.removeFirst() }
        guard ranges.first?.contains(entries.key) == true, entries.time <= files.time, newest[entries.key] == nil else {
          continue
        }
        newest[entries.key] = Array(entries.row)
        byteCount += entries.key.count + entries.row.count + Self.overheadBytes
      }
      while byteCount > changeBytesMax, newest.count > 1 {
        let end = newest.keys.sorted(by: KeyRange.isLess)[newest.count / 2]
        (newest, windowEnd) = (newest.filter { KeyRange.isLess($0.key, end) }, end)
        byteCount = newest.reduce(0) { $0 + $1.key.count + $1.value.count + Self.overheadBytes }
      }
    }
    changes = newest.map { (key: $0.key, row: $0.value) }.sorted { KeyRange.isLess($0.key, $1.key) }[...]
  }

  /// A run with at least the versions that a file of changes has in a window.
  private func versions(of file: DataFile, in window: KeyRange) throws -> [UInt8] {
    if let spool, let pieces = spooled[file.name] {
      return try spool.read(pieces.filter { !$0.keys.intersection(window).isEmpty })
    }
    let run = try content(file)
    spooled[file.name] = try spool?.add(run)
    return run
  }

  /// Of two arrays and their place in a dictionary.
  private static let overheadBytes = 100
}
