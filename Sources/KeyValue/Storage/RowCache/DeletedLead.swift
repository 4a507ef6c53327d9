import Keys

/// The deleted documents before the first row of a scan that goes through the intents of one committed transaction.
///
/// To resolve a large `DELETE` takes seconds. Meanwhile its intents count as the tombstones that they will be, so the first scan
/// records them as one of the `EmptySpans`. Later scans through the same intents begin behind it.
package final class DeletedLead {
  private let spans: EmptySpans
  private let watch: UInt64
  private var span: EmptySpans.EmptySpan
  private var isFound = false
  /// Where the scan's cursors may begin.
  package let start: [UInt8]

  /// To be made before the scan's cursors.
  /// - Parameter mark: of the transaction.
  package init(_ store: any Store, from lower: [UInt8], at time: HybridTime, through mark: HybridTime) {
    spans = store.rows.emptySpans
    watch = spans.beginWatch()
    start = spans.end(around: lower, at: time, through: mark) ?? lower
    span = EmptySpans.EmptySpan(lower: lower, upper: lower, since: time, time: time, mark: mark)
  }

  deinit { spans.endWatch(watch, found: isFound ? span : nil) }

  /// The scan has met no row before a key, and no version after its time.
  /// - Parameter count: the deleted documents since `start`, about.
  package func end(before key: [UInt8], count: Int) {
    (span.upper, span.deadCount) = (key, count)
    isFound = count >= spans.budget.runMin && start.isBefore(key)
  }
}
