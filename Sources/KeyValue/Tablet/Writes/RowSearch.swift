import Keys
import MVCC
import Mutants
import Operations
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
  var target: WriteTarget
  var reader: RowReader
  var time: HybridTime
  /// A statement of a transaction changes so many rows at a time; the gateway asks for the rest.
  var countMax: Int

  /// The rows, if the loop finds them sooner than another thread would begin.
  func runBriefly() throws(MVCCError) -> FoundRows? {
    let table = target.codec.table
    if case .lock(let read, let locking) = request.payload, case .points(let keys) = read.selection {
      if locking.probe != nil, Rule.probesMeetOpenWriters.holds { return FoundRows(keys: keys, time: time) }
      // The leader tests each of these rows before it chooses it (`firstFreeRows`), and needs few of them.
      if !locking.order.isEmpty, request.transaction?.isolation == .readCommitted,
        read.selection.isWithin(target.bounds)
      {
        return FoundRows(keys: keys, time: time)
      }
      return keys.count <= 32 && read.isCheap ? try run() : nil
    }
    // Other requests of transactions come for statements that have many rows.
    guard request.whole != nil || request.transaction == nil, let selection = request.searchedSelection,
      selection.isWithin(target.bounds)
    else { return nil }
    let search: TableRead
    switch request.payload {
    case .lock(let read, let locking):
      let limit = locking.policy == .skipLocked ? nil : read.rowLimit
      search = table.read(table.keyPositions, of: selection, where: read.filter, limit: limit)
    case .rows(let mutation): search = table.read(table.keyPositions, of: selection, where: mutation.filter)
    case .documents, .entries, .hold, .run: return nil
    }
    let rows = target.fewRows(of: search, reading: reader, at: time)
    let keys = try? rows?.map { try table.documentKey(keyValues: $0) }
    return keys.map { FoundRows(keys: $0, time: time) }
  }

  func run(until mark: CancellationMark? = nil) throws(MVCCError) -> FoundRows {
    let target = mark.map(target.stopping) ?? target
    let found: FoundKeys =
      switch request.payload {
      case .documents, .entries, .hold, .run: FoundKeys(keys: [])
      case .rows(let mutation):
        try target.findKeys(
          of: mutation, reading: reader, at: time, countMax: request.transaction == nil ? .max : countMax)
      case .lock(let read, let locking):
        try target.findKeys(of: read, reading: reader, at: time, limited: locking.policy != .skipLocked)
      }
    try reader.requireUncollected(at: time)
    if case .lock(_, let locking) = request.payload, let key = locking.keptKey, !found.keys.contains(key) {
      return FoundRows(keys: (found.keys + [key]).sorted { KeyRange.isLess($0, $1) }, time: time)
    }
    // A limit of `FOR UPDATE` ends the search for good.
    guard case .rows = request.payload, !found.rest.isEmpty else { return FoundRows(keys: found.keys, time: time) }
    return FoundRows(keys: found.keys, time: time, rest: MutateAnswer.Rest(ranges: found.rest, time: time))
  }
}
