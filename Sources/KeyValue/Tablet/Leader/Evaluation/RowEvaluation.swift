import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// The evaluation of a request over locked rows, ready to run on any thread: the locks fix what it sees.
struct RowEvaluation: Sendable {
  var payload: MutateRequest.Payload
  var keys: [[UInt8]]
  var target: WriteTarget
  var store: any Store
  var overlay: OverlayView?
  /// As `WriteOperation` has them.
  var readTime: HybridTime?
  var changedRows: ChangedRows?
  /// The keys by the versions of their rows, where a lock request asks for these.
  var versions: [RowVersion: [[UInt8]]]?

  /// Rows that a statement names, and that have changed since its snapshot.
  struct ChangedRows: Sendable {
    var keys: [[UInt8]]
    var reader: RowReader
    var snapshot: HybridTime

    /// - Throws: 40001 where the snapshot has one of them as the mutation's condition says.
    func requireUnmatched(by mutation: TableMutation, _ target: WriteTarget) throws(MVCCError) {
      let found = try target.findKeys(of: mutation.restricted(to: keys), reading: reader, at: snapshot)
      try reader.requireUncollected(at: snapshot)
      guard found.keys.isEmpty else { throw .statement(.writeConflict(target.codec.table.name)) }
    }
  }

  /// Whether an event loop may run it.
  var isCheap: Bool { if case .rows(let mutation) = payload { target.isCheap(mutation) } else { payload.isCheap } }

  func run() throws(MVCCError) -> EvaluatedMutation {
    switch payload {
    case .documents, .entries, .hold, .run: return EvaluatedMutation(writes: [], result: .none)
    case .rows(let mutation):
      try changedRows?.requireUnmatched(by: mutation, target)
      return try target.evaluate(
        mutation.restricted(to: keys), reading: store, overlay: overlay, firstKey: keys.first)
    case .lock(let read, _):
      let reader = RowReader(store: store, codec: target.codec, historyCutoff: .zero, overlay: overlay)
      let rows = try target.readLocked(read, keys: keys, versions: versions, by: reader, at: readTime ?? .max)
      return EvaluatedMutation(writes: [], result: rows)
    }
  }
}

extension RowReader {
  /// Some keys by the versions of their rows.
  /// - Parameter newer: those that another transaction has written since the snapshot.
  func versions(of keys: [[UInt8]], since mark: SavepointMark, newer: Set<[UInt8]>) throws(MVCCError)
    -> [RowVersion: [[UInt8]]]
  {
    var versions: [RowVersion: [[UInt8]]] = [:]
    for key in keys {
      let isOwn = try hasOwnWrite(of: key, after: mark.sequence)
      versions[isOwn ? .own : !newer.isEmpty && newer.contains(key) ? .newer : .seen, default: []].append(key)
    }
    return versions
  }
}

extension MutateRequest.Payload {
  /// Whether an event loop may evaluate its expressions.
  package var isCheap: Bool {
    switch self {
    case .documents, .entries, .hold, .run: true
    case .rows(let mutation): mutation.isCheap
    case .lock(let read, _): read.isCheap
    }
  }
}
