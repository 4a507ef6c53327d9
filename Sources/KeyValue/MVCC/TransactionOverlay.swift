import Coding
import DequeModule
import Keys
import Schema
import Storage

/// What one transaction has written to one tablet, not committed, and not spilled into the store: each document in its
/// last state, with the way back to every statement before.
///
/// It lives in the memory of the tablet's leader. Reads of the transaction see it over the stored rows (`OverlayView`).
/// Of a large transaction the oldest writes leave for the store (`beginLeaving`), and stay here until they are there.
package struct TransactionOverlay: Sendable {
  struct Entry: Sendable {
    /// The statement that wrote.
    var statement: UInt32
    var write: DocumentWrite
    /// The number of the entry that wrote the document before. It may have left since.
    var previous: Int?
  }

  /// Bytes of memory that an entry takes beside its key and row, roughly: two places here, and a lock.
  private static let entryBytes = 160

  /// By document: the number of the entry that wrote it last.
  private var latest: SmallDictionary<HashedKey, Int> = [:]
  /// So many of the last entries are not in `latest` yet. Each is its document's only one. A large statement writes in key order
  /// and does not look back, so most of its entries leave without ever being hashed.
  private var unhashedCount = 0
  /// Every write, in order. The first has the number `firstNumber`.
  private(set) var entries: Deque<Entry> = []
  private var firstNumber = 0
  /// By relation: all keys that were written since it was empty are between these two, and its entries are before the number `end`.
  private var bounds = SmallDictionary<UInt64, (first: [UInt8], last: [UInt8], end: Int)>()
  /// How many of the first entries are on their way to the store.
  private(set) var leavingCount = 0
  /// The statement of the last one that has left and counts.
  var leftThrough: UInt32 = 0
  /// In key order; nil when something has changed since it was made.
  private var sorted: [DocumentWrite]?
  /// The keys of the entries before `indexedEnd`, in sorted runs of falling length.
  private var runs: [[[UInt8]]] = []
  private var indexedEnd = 0
  /// Bytes of keys and rows, each document in its last state.
  package private(set) var byteCount = 0
  /// Bytes of memory, roughly, with those of all states before.
  package private(set) var memoryEstimate = 0
  private var hasReplacedSteps = false

  package init() {}

  package var isEmpty: Bool { entries.isEmpty }
  package var count: Int { latest.count + unhashedCount }
  /// About those of `committedWrites`. Each statement asks, and a class would copy the overlay for a getter that does not mutate.
  package var committedBytes: Int {
    mutating get { hasReplacedSteps ? memoryEstimate - entries.count * Self.entryBytes : byteCount }
  }

  /// Whether it writes a document.
  package mutating func contains(_ key: [UInt8]) -> Bool {
    guard mayWrite(from: key, through: key) else { return false }
    hashAll()
    return latest[HashedKey(key)] != nil
  }

  private var unhashedNumbers: Range<Int> { firstNumber + entries.count - unhashedCount..<firstNumber + entries.count }

  private mutating func hashAll() {
    for number in unhashedNumbers { latest[HashedKey(entries[number - firstNumber].write.documentKey)] = number }
    unhashedCount = 0
  }

  /// Adds what a call wrote. Calls of one SQL statement may overtake each other: they are undone together.
  /// - Parameter tellsDeletes: as for `DocumentWrite.replace`.
  package mutating func put(_ writes: [DocumentWrite], statement: UInt32, tellsDeletes: Bool = false) {
    let statement = max(statement, entries.last?.statement ?? leftThrough)
    if writes.isEmpty { return }
    sorted = nil
    if entries.isEmpty {
      bounds = [:]
      entries.reserveCapacity(8)
    }
    let areNew = widenBounds(to: writes)
    if areNew { unhashedCount += writes.count } else { hashAll() }
    for var write in writes {
      let previous =
        areNew ? nil : latest.updateValue(firstNumber + entries.count, forKey: HashedKey(write.documentKey))
      if let previous { write.replace(entries[previous - firstNumber].write, tellsDeletes: tellsDeletes) }
      if previous != nil, write.steps != nil { hasReplacedSteps = true }
      byteCount += write.byteCount - (previous.map { entries[$0 - firstNumber].write.byteCount } ?? 0)
      memoryEstimate += write.byteCount + Self.entryBytes
      entries.append(Entry(statement: statement, write: write, previous: previous))
    }
  }

  /// - Returns: whether each key lies outside of the bounds before it, so that its document has no entry yet.
  private mutating func widenBounds(to writes: [DocumentWrite]) -> Bool {
    var (next, areNew) = (0, true)
    while next < writes.count {
      let relation = Self.relation(of: writes[next].documentKey)
      let known = bounds[relation]
      var (first, last, _) = known ?? (writes[next].documentKey, writes[next].documentKey, 0)
      if known == nil { next += 1 }
      while next < writes.count, case let key = writes[next].documentKey, Self.relation(of: key) == relation {
        if KeyRange.isLess(last, key) {
          last = key
        } else if KeyRange.isLess(key, first) {
          first = key
        } else {
          areNew = false
        }
        next += 1
      }
      bounds[relation] = (first, last, firstNumber + entries.count + next)
    }
    return areNew
  }

  /// The storage id that the key begins with, as a number.
  private static func relation(of key: [UInt8]) -> UInt64 { StorageID(startOf: key).number }

  /// Whether something may be written in a range, which is one of a single relation.
  private func mayWrite(in range: KeyRange) -> Bool {
    guard let (first, last, _) = bounds[Self.relation(of: range.lower)] else { return false }
    return !KeyRange.isLess(last, range.lower) && KeyRange.isLess(first, range.upper)
  }

  /// Whether something may be written between two keys.
  package func mayWrite(from first: [UInt8], through last: [UInt8]) -> Bool {
    let relation = Self.relation(of: first)
    guard relation == Self.relation(of: last) else { return !isEmpty }
    return bounds[relation].map { !KeyRange.isLess($0.last, first) && !KeyRange.isLess(last, $0.first) } ?? false
  }

  /// Takes back what statements after `statement` wrote, as far as it is still here.
  package mutating func rollBack(to statement: UInt32) {
    leftThrough = min(leftThrough, statement)
    while let last = entries.last, last.statement > statement {
      entries.removeLast()
      sorted = nil
      byteCount -= last.write.byteCount
      memoryEstimate -= last.write.byteCount + Self.entryBytes
      if unhashedCount > 0 {
        unhashedCount -= 1
      } else if let previous = last.previous, previous >= firstNumber {
        latest[HashedKey(last.write.documentKey)] = previous
        byteCount += entries[previous - firstNumber].write.byteCount
      } else {
        latest[HashedKey(last.write.documentKey)] = nil
      }
    }
    leavingCount = min(leavingCount, entries.count)
    if firstNumber + entries.count < indexedEnd { (runs, indexedEnd) = ([], 0) }
  }

  // MARK: Leaving for the store

  /// The oldest writes, up to about `bytesMax` of keys and rows, to be brought to the store. Reads see them here until
  /// `finishLeaving`.
  package mutating func beginLeaving(bytesMax: Int) -> [(statement: UInt32, write: DocumentWrite)] {
    precondition(leavingCount == 0, "\(leavingCount) writes are on their way already")
    var bytes = 0
    while leavingCount < entries.count {
      bytes += entries[leavingCount].write.byteCount
      if leavingCount > 0, bytes > bytesMax { break }
      leavingCount += 1
    }
    return entries[..<leavingCount].map { ($0.statement, $0.write) }
  }

  /// They are in the store. What was taken back meanwhile is not here any more.
  package mutating func finishLeaving() {
    if leavingCount == 0 { return }
    (sorted, runs, indexedEnd) = (nil, [], 0)
    let hashedCount = entries.count - unhashedCount
    for (index, entry) in entries[..<leavingCount].enumerated() {
      memoryEstimate -= entry.write.byteCount + Self.entryBytes
      if index < hashedCount {
        let key = HashedKey(entry.write.documentKey)
        guard latest[key] == firstNumber + index else { continue }
        latest[key] = nil
      }
      byteCount -= entry.write.byteCount
    }
    leftThrough = entries[leavingCount - 1].statement
    entries.removeFirst(leavingCount)
    firstNumber += leavingCount
    unhashedCount = min(unhashedCount, entries.count)
    bounds.removeAll { [firstNumber] in $0.value.end <= firstNumber }
    leavingCount = 0
  }

  /// They did not get there.
  package mutating func cancelLeaving() { leavingCount = 0 }

  /// The writes on one side of a split, each with its statement.
  package func part(in span: TabletSpan) -> TransactionOverlay { part { span.contains($0) } }

  /// The writes of some documents, each with its statement.
  package func part(where isKept: (_ documentKey: [UInt8]) -> Bool) -> TransactionOverlay {
    precondition(leavingCount == 0, "\(leavingCount) writes are on their way to the store")
    var part = TransactionOverlay()
    part.leftThrough = leftThrough
    for entry in entries where isKept(entry.write.documentKey) {
      part.put([entry.write], statement: entry.statement)
    }
    return part
  }

  // MARK: Coding

  // MARK: Looking

  /// What a commit applies: `writes`, each with the steps that it has replaced.
  package mutating func committedWrites() -> [DocumentWrite] {
    var all = writes()
    if all.count == entries.count { return all }
    for place in all.indices where all[place].steps != nil {
      var earlier = latest[HashedKey(all[place].documentKey)].flatMap { entries[$0 - firstNumber].previous }
      while let number = earlier, number >= firstNumber {
        all[place].steps? += entries[number - firstNumber].write.replacedSteps
        earlier = entries[number - firstNumber].previous
      }
    }
    return all
  }

  /// The keys, in order, of the documents that it has written first and deleted last, where no stream of changes needs their steps.
  ///
  /// A stream misses nothing of a new row that has moved on to another key: it sends the arrival as the insert.
  package mutating func passingKeys() -> [[UInt8]] {
    if count == entries.count { return [] }
    return writes().filter { last in
      guard last.packedRow == nil, var number = latest[HashedKey(last.documentKey)] else { return false }
      while let previous = entries[number - firstNumber].previous, previous >= firstNumber { number = previous }
      let first = entries[number - firstNumber].write
      guard first.packedRow != nil else { return false }
      guard let steps = first.steps else { return last.steps == nil }
      return last.fate == .moved && (try? RowStep.all(in: steps, own: []))?.first?.step.isArrival == false
    }.map(\.documentKey)
  }

  /// All documents in key order.
  package mutating func writes() -> [DocumentWrite] {
    if let sorted { return sorted }
    let made =
      count == entries.count ? Self.inOrder(entries.map(\.write)) : inOrder(latest.map(\.value) + unhashedNumbers)
    sorted = made
    return made
  }

  /// Those in some ranges, in key order. A large statement asks again and again for the part that it has not come to yet,
  /// where there is hardly anything, and others for relations of which nothing is written.
  private mutating func writes(in ranges: [KeyRange]) -> [DocumentWrite] {
    if let sorted { return sorted }
    guard ranges.contains(where: mayWrite) else { return [] }
    hashAll()
    indexNewEntries()
    var numbers: Set<Int> = []
    for run in runs {
      for range in ranges {
        let place = run.partitionPoint { KeyRange.isLess($0, range.lower) }
        for key in run[place...].prefix(while: range.contains) {
          if let number = latest[HashedKey(key)] { numbers.insert(number) }
        }
      }
    }
    return numbers.count == latest.count ? writes() : inOrder(Array(numbers))
  }

  /// Runs of similar length are merged, so a chain of small writes and scans sorts each key a logarithmic number of times.
  private mutating func indexNewEntries() {
    var keys = entries.dropFirst(max(0, indexedEnd - firstNumber)).map(\.write.documentKey)
    if keys.isEmpty { return }
    indexedEnd = firstNumber + entries.count
    while let last = runs.last, last.count <= 2 * keys.count { keys = runs.removeLast() + keys }
    keys.sort { KeyRange.isLess($0, $1) }
    runs.append(keys)
  }

  private func inOrder(_ numbers: consuming [Int]) -> [DocumentWrite] {
    // The rows of a load mostly came in key order, and the sort is quick then.
    numbers.sort()
    return Self.inOrder(numbers.map { entries[$0 - firstNumber].write })
  }

  private static func inOrder(_ writes: consuming [DocumentWrite]) -> [DocumentWrite] {
    if writes.count > 1 { writes.sort { KeyRange.isLess($0.documentKey, $1.documentKey) } }
    return writes
  }

  /// Takes over the order that a copy has, if nothing has changed since it was made.
  package mutating func adoptOrder(of copy: TransactionOverlay) {
    let isSame =
      copy.firstNumber == firstNumber && copy.entries.count == entries.count && copy.count == count
    if sorted == nil, isSame { sorted = copy.sorted }
  }

  /// What reads of the transaction see now.
  /// - Parameters:
  ///   - ranges: what will be scanned, and nothing else looked up; or none, if documents will be looked up by their keys.
  ///   - spilled: what has left for the store.
  ///   - statement: the last one whose writes are seen.
  package mutating func view(
    of ranges: [KeyRange], spilled: SpilledWrites? = nil, through statement: UInt32 = .max
  ) -> OverlayView {
    var spilled = spilled
    spilled?.drop(after: statement, through: .max)
    // A scan takes a while on another thread; what it need not have is not copied when the transaction goes on meanwhile.
    let scanned = ranges.isEmpty ? nil : OverlayView(sorted: writes(in: ranges), spilled: spilled)
    if let scanned, entries.last?.statement ?? 0 <= statement { return scanned }
    hashAll()
    var byKey = OverlayView(latest: latest, entries: entries, firstNumber: firstNumber, spilled: spilled)
    byKey.lastStatement = statement
    guard let scanned else { return byKey }
    let earlier = ranges.flatMap(scanned.writes).compactMap { byKey[$0.documentKey] }
    return OverlayView(sorted: earlier, spilled: spilled)
  }
}

/// What lies over the stored rows for one read: a transaction's own writes at one moment, and what others have committed
/// and is stored elsewhere.
package struct OverlayView: Sendable {
  /// As the overlay has them; empty in one for scans.
  fileprivate var latest: SmallDictionary<HashedKey, Int> = [:]
  fileprivate(set) var entries: Deque<TransactionOverlay.Entry> = []
  fileprivate var firstNumber = 0
  /// Later entries do not count.
  fileprivate var lastStatement = UInt32.max
  /// In key order; of one for scans.
  fileprivate var sorted: [DocumentWrite] = []
  /// Those that are in the store; what is here is newer.
  var spilled: SpilledWrites?
  /// What others have committed, at or before the read's time, and is not resolved yet. None of it has newer versions.
  private(set) var committed: [SpilledWrites] = []
  /// What others have written and is not stored yet. Seen by key only, where the transaction has written nothing itself.
  private(set) var beneath: [[UInt8]: DocumentWrite] = [:]

  /// Nothing of its own.
  package init() {}

  /// Of a transaction that has none of the rows in memory.
  package init(spilled: SpilledWrites?) { self.spilled = spilled }

  fileprivate init(
    latest: SmallDictionary<HashedKey, Int> = [:], entries: Deque<TransactionOverlay.Entry> = [], firstNumber: Int = 0,
    sorted: [DocumentWrite] = [], spilled: SpilledWrites?
  ) {
    self.latest = latest
    self.entries = entries
    self.firstNumber = firstNumber
    self.sorted = sorted
    self.spilled = spilled
  }

  /// The same over writes of others that are not stored yet: evaluations under a lock see them by key.
  package func over(_ others: [[UInt8]: DocumentWrite]) -> OverlayView {
    var view = self
    view.beneath = others
    return view
  }

  /// The same over what others have committed and is still in the store's intents.
  package func over(committed: [SpilledWrites]) -> OverlayView {
    var view = self
    view.committed = committed
    return view
  }

  /// The mark of the committed transaction whose intents are all that a scan has to see beside the versions.
  var soleMark: HybridTime? { committed.count == 1 && spilled == nil && sorted.isEmpty ? committed[0].mark : nil }

  subscript(documentKey: [UInt8]) -> DocumentWrite? {
    var next = latest[HashedKey(documentKey)]
    while let number = next, number >= firstNumber {
      let entry = entries[number - firstNumber]
      if entry.statement <= lastStatement { return entry.write }
      next = entry.previous
    }
    let index = firstIndex(notBefore: documentKey)
    return index < sorted.count && sorted[index].documentKey == documentKey ? sorted[index] : nil
  }

  /// The last statement that has written a document, if that write is in memory.
  func lastStatement(writing documentKey: [UInt8]) -> UInt32? {
    latest[HashedKey(documentKey)].map { entries[$0 - firstNumber].statement }
  }

  /// Those in a range, in key order; one of those that the view was made for, or a part of one.
  func writes(in range: KeyRange) -> ArraySlice<DocumentWrite> {
    let start = firstIndex(notBefore: range.lower)
    return sorted[start..<max(start, firstIndex(notBefore: range.upper))]
  }

  private func firstIndex(notBefore key: [UInt8]) -> Int {
    binarySearch(in: 0..<sorted.count) { KeyRange.isLess(sorted[$0].documentKey, key) }
  }
}
