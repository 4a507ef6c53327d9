import Coding
import Keys
import Mutants
import Synchronization

/// Key spans of one store in which every document is deleted. Scans jump over them (`DeadRun`).
///
/// I-EMPTY: the newest version of every document in a span is a tombstone no later than the span's time, except for a write that
/// has not returned yet. The store reports each batch after writing it, and a row in the batch cuts its span. A new span is
/// cut by every batch that was reported since before its cursor began.
package final class EmptySpans: Sendable {
  struct EmptySpan {
    var lower: [UInt8]
    var upper: [UInt8]
    /// The times of its oldest and its newest tombstone; `.max` and `.zero` where it has none.
    var since = HybridTime.max
    var time = HybridTime.zero
    /// Deleted documents that no compaction has collected, about.
    var deadCount = 0
    /// The value of `State.useCount` when a scan last used it.
    var used: UInt64 = 0
    /// The committed transaction whose intents were read with the versions, and have no row here (`DeletedLead`).
    var mark: HybridTime?

    var byteCount: Int { lower.count + upper.count + 128 }
    fileprivate var duration: UInt64 { since < time ? time.rawValue - since.rawValue : 0 }
  }

  /// The memory of the spans of all stores of a node.
  final class Budget: Sendable {
    let used = Atomic(0)
    let bytesMax: Int
    /// A scan records a run of at least this many deleted documents.
    let runMin: Int

    init(bytesMax: Int, runMin: Int) {
      self.bytesMax = bytesMax
      self.runMin = runMin
    }
  }

  fileprivate struct State {
    /// Ascending and disjoint.
    var spans: [EmptySpan] = []
    var byteCount = 0
    var useCount: UInt64 = 0
    var newestTime = HybridTime.zero
    /// For each search that is under way, the batches that were written since it began.
    var watches: [UInt64: [WriteBatch]] = [:]
  }

  private static let storeBytesMax = 1 << 20
  /// A store keeps this many spans even where the other stores have used up the budget.
  private static let countMin = 16
  private static let watchedBatchesMax = 256

  private let state = Mutex(State())
  let budget: Budget

  init(_ budget: Budget) { self.budget = budget }

  deinit { budget.used.subtract(state.withLock(\.byteCount), ordering: .relaxed) }

  package var count: Int { state.withLock(\.spans.count) }

  /// The deleted documents that scans have met, and that a compaction with this cutoff would collect.
  package func deadCount(through cutoff: HybridTime) -> Int {
    state.withLock { $0.spans.reduce(0) { $0 + ($1.time <= cutoff ? $1.deadCount : 0) } }
  }

  /// A compaction with this cutoff has begun.
  package func collecting(through cutoff: HybridTime) {
    state.withLock { state in
      for index in state.spans.indices where state.spans[index].time <= cutoff { state.spans[index].deadCount = 0 }
    }
  }

  // MARK: Reading

  /// The keys around a document that are empty for a read at `time`: the document's span, and the adjacent spans in the
  /// scan's direction. Nil where the document is in no such span.
  func stretch(around document: [UInt8], at time: HybridTime, isBackward: Bool) -> (lower: [UInt8], upper: [UInt8])? {
    state.withLock { state in
      guard var index = state.index(around: document.span), state.spans[index].time <= time else { return nil }
      var (lower, upper) = (state.spans[index].lower, state.spans[index].upper)
      state.useCount += 1
      while true {
        state.spans[index].used = state.useCount
        index += isBackward ? -1 : 1
        guard state.spans.indices.contains(index), state.spans[index].time <= time,
          isBackward ? state.spans[index].upper == lower : state.spans[index].lower == upper
        else { return (lower, upper) }
        if isBackward { lower = state.spans[index].lower } else { upper = state.spans[index].upper }
      }
    }
  }

  /// The end of the span around a key, if a read at `time` through the marked transaction's intents can use it.
  func end(around key: [UInt8], at time: HybridTime, through mark: HybridTime) -> [UInt8]? {
    state.withLock { state in
      guard let index = state.index(around: key.span), state.spans[index].time <= time, state.spans[index].mark == mark
      else { return nil }
      return state.spans[index].upper
    }
  }

  /// Where the next span begins, in the scan's direction, that a read at `time` can use.
  func nextEdge(from key: [UInt8], at time: HybridTime, isBackward: Bool) -> [UInt8]? {
    state.withLock { state in
      if isBackward {
        let end = state.spans.partitionPoint { !key.isBefore($0.upper) }
        return state.spans[..<end].last { $0.time <= time }?.upper
      }
      let start = state.spans.partitionPoint { $0.lower.isBefore(key) }
      return state.spans[start...].first { $0.time <= time }?.lower
    }
  }

  // MARK: Changing

  /// Begins to collect the batches that a search may miss. Call it before the search's cursor begins.
  func beginWatch() -> UInt64 {
    state.withLock { state in
      state.useCount += 1
      state.watches[state.useCount] = []
      return state.useCount
    }
  }

  /// - Parameter found: the span that the search has found, if any.
  func endWatch(_ watch: UInt64, found: EmptySpan?) {
    update { state in
      guard let written = state.watches.removeValue(forKey: watch), var found else { return }
      found.used = state.useCount
      state.newestTime = max(state.newestTime, found.time)
      let index = state.remove(lower: found.lower, upper: found.upper)
      state.replace(index..<index, with: [found])
      state.merge(around: index)
      for batch in written { state.cut(by: batch) }
    }
  }

  func wrote(_ batch: borrowing WriteBatch) {
    let batch = copy batch
    update { state in
      if !state.watches.isEmpty {
        state.watches = state.watches.compactMapValues { $0.count < Self.watchedBatchesMax ? $0 + [batch] : nil }
      }
      if !state.spans.isEmpty, Rule.writesCutEmptySpans.holds { state.cut(by: batch) }
    }
  }

  /// Changes the spans, and then keeps them within their budgets.
  private func update(_ change: (inout State) -> Void) {
    state.withLock { state in
      let before = state.byteCount
      change(&state)
      if state.byteCount == before { return }
      let bytesMax = min(Self.storeBytesMax, budget.bytesMax - budget.used.load(ordering: .relaxed) + before)
      while state.byteCount > bytesMax, state.spans.count > Self.countMin { state.dropLeastUsedHalf() }
      budget.used.add(state.byteCount - before, ordering: .relaxed)
    }
  }
}

extension EmptySpans.State {
  fileprivate typealias EmptySpan = EmptySpans.EmptySpan

  fileprivate func index(around key: Span<UInt8>) -> Int? {
    let place = binarySearch(in: 0..<spans.count) {
      let upper = spans[$0].upper
      return !key.isBefore(upper.span)
    }
    guard place < spans.count else { return nil }
    let lower = spans[place].lower
    return key.isBefore(lower.span) ? nil : place
  }

  fileprivate mutating func replace(_ range: Range<Int>, with new: [EmptySpan]) {
    byteCount += new.reduce(0) { $0 + $1.byteCount } - spans[range].reduce(0) { $0 + $1.byteCount }
    spans.replaceSubrange(range, with: new)
  }

  /// Takes some keys out of the spans.
  /// - Returns: the index at which a span of these keys belongs.
  fileprivate mutating func remove(lower: [UInt8], upper: [UInt8]) -> Int {
    let first = spans.partitionPoint { !lower.isBefore($0.upper) }
    let end = spans.partitionPoint { $0.lower.isBefore(upper) }
    guard first < end else { return first }
    var (before, behind) = (spans[first], spans[end - 1])
    (before.upper, behind.lower) = (lower, upper)
    var rest = [before, behind].filter { $0.lower.isBefore($0.upper) }
    if rest.count == 2, end - first == 1 {
      for index in rest.indices { rest[index].deadCount /= 2 }
    }
    replace(first..<end, with: rest)
    return before.lower.isBefore(lower) ? first + 1 : first
  }

  fileprivate mutating func cut(by batch: WriteBatch) {
    let bytes = batch.bytes
    for change in batch.changes where change.family == .regular {
      let keyEnd = change.start + change.keyCount
      if change.valueCount > 0, bytes[keyEnd] == VersionTag.tombstone || bytes[keyEnd] == VersionTag.steps { continue }
      let key = bytes.span.extracting(change.start + 1..<keyEnd)
      if VersionedKey.isReserved(key) || index(around: key) == nil { continue }
      let document = Array(copying: key.extracting(droppingLast: VersionedKey.suffixByteCount))
      _ = remove(lower: document, upper: VersionedKey.end(of: document))
    }
  }

  /// Joins adjacent spans whose tombstones are closer to each other in time than to the newest tombstone. A snapshot cannot use a
  /// span that is later than itself, so recent spans stay short and old ones grow: a queue has a logarithmic number of them.
  fileprivate mutating func merge(around index: Int) {
    var index = index
    while index > 0, spans[index - 1].upper == spans[index].lower { index -= 1 }
    while index + 1 < spans.count, spans[index].upper == spans[index + 1].lower {
      let (a, b) = (spans[index], spans[index + 1])
      let joined = EmptySpan(
        lower: a.lower, upper: b.upper, since: min(a.since, b.since), time: max(a.time, b.time),
        deadCount: a.deadCount + b.deadCount, used: max(a.used, b.used), mark: a.mark == b.mark ? a.mark : nil)
      if joined.duration <= max(a.duration, b.duration, newestTime.rawValue - joined.time.rawValue) {
        replace(index..<index + 2, with: [joined])
      } else {
        index += 1
      }
    }
  }

  fileprivate mutating func dropLeastUsedHalf() {
    let order = spans.indices.sorted { (spans[$0].used, spans[$0].deadCount) < (spans[$1].used, spans[$1].deadCount) }
    replace(spans.indices, with: order.dropFirst(order.count / 2).sorted().map { spans[$0] })
  }
}
