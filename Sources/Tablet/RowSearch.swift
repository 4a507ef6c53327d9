import Keys
import MVCC
import Schema

/// The rows that a request changes or locks, as they were found.
package struct FoundRows: Sendable {
  var keys: [[UInt8]]
  /// As of when.
  var time: HybridTime
  /// Where there may be more.
  var rest: MutateAnswer.Rest?
}

/// The search for the rows that a request changes or locks without naming them, ready to run on any thread: what it sees
/// is fixed by its time.
struct RowSearch: Sendable {
  var request: MutateRequest
  var evaluator: MutationEvaluator
  var reader: RowReader
  var time: HybridTime
  /// A statement of a transaction changes so many rows at a time; the gateway asks for the rest.
  var countMax: Int

  /// Whether it is over sooner than another thread would begin.
  var isShort: Bool {
    if case .lock(let read, _) = request.payload, case .points(let keys) = read.selection {
      return keys.count <= 32 && read.pipeline.isCheap
    }
    return false
  }

  func run(until mark: CancellationMark? = nil) throws(MVCCError) -> FoundRows {
    var evaluator = evaluator
    if let mark { evaluator.stop { mark.isSet } }
    let found: FoundKeys =
      switch request.payload {
      case .documents, .entries, .run: FoundKeys(keys: [])
      case .rows(let mutation):
        try evaluator.findKeys(
          of: mutation, reading: reader, at: time, countMax: request.transaction == nil ? .max : countMax)
      case .lock(let read, let locking):
        try evaluator.findKeys(of: read, reading: reader, at: time, limited: locking.policy != .skipLocked)
      }
    try reader.requireUncollected(at: time)
    // A limit of `FOR UPDATE` ends the search for good.
    guard case .rows = request.payload, !found.rest.isEmpty else { return FoundRows(keys: found.keys, time: time) }
    return FoundRows(keys: found.keys, time: time, rest: MutateAnswer.Rest(ranges: found.rest, time: time))
  }
}
