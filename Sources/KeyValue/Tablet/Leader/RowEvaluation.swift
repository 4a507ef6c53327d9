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
      guard let versions else { return EvaluatedMutation(writes: [], result: try rows(of: read, at: keys)) }
      var all = MutationResult.none
      for version in RowVersion.allCases {
        guard let keys = versions[version] else { continue }
        var found = try rows(of: read, at: keys)
        for place in found.returned.indices { found.returned[place].append(.int2(version.rawValue)) }
        all.add(found)
      }
      return EvaluatedMutation(writes: [], result: all)
    }
  }

  private func rows(of read: TableRead, at keys: [[UInt8]]) throws(MVCCError) -> MutationResult {
    try target.readLocked(read, keys: keys, reading: store, overlay: overlay, at: readTime ?? .max)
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
