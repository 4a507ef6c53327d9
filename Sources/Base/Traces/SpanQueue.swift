import Synchronization

/// The spans that have ended and wait for their export. When it is full, it drops new ones.
package final class SpanQueue: Sendable {
  private let countMax: Int
  private let spans = Mutex<[SpanRecord]>([])
  private let dropped = Atomic(0)

  package init(countMax: Int = 16_384) { self.countMax = countMax }

  package var count: Int { spans.withLock { $0.count } }
  package var droppedCount: Int { dropped.load(ordering: .relaxed) }
  /// When the oldest span ended, in monotonic nanoseconds.
  package var oldestEnd: UInt64? { spans.withLock { $0.first?.ended } }

  func add(_ span: SpanRecord) {
    spans.withLock { spans in
      if spans.count < countMax { spans.append(span) } else { dropped.add(1, ordering: .relaxed) }
    }
  }

  /// Removes the oldest spans.
  package func take(_ count: Int) -> [SpanRecord] {
    spans.withLock { spans in
      let taken = Array(spans.prefix(count))
      spans.removeFirst(taken.count)
      return taken
    }
  }
}
