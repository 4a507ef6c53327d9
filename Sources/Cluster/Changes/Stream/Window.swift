import Coding
import Executor
import Keys
import Schema
import Values

/// The changes of an interval of time. They come in key order, and leave in commit order.
final class Window {
  /// In this order a consumer with unique keys can apply the changes of one commit.
  private enum Phase: UInt8 {
    case truncate, delete, update
    /// An update that changes a unique value.
    case move
    case insert
  }

  /// Oldest first. The first has begun before the window.
  let epochs: [Epoch]
  /// Inclusive; it ends a microsecond.
  let end: HybridTime
  private let limits: ExecutionLimits
  private let sorter: KeySorter
  private var truncated: [HybridTime: [ChangedTable]] = [:]
  /// The positions that the changes of each microsecond need.
  private var counts: [UInt64: Int] = [:]
  private var byteCount = 0
  private var hasRoom = true
  /// A commit whose changes cannot be sent.
  private(set) var obstacle: (commit: HybridTime, error: SQLError)?

  /// A window of several transactions is made smaller beyond these.
  private static let bytesMax = 1 << 30
  private static let transactionsMax = 500_000

  init(_ epochs: [Epoch], through end: HybridTime, _ limits: ExecutionLimits) {
    (self.epochs, self.end, self.limits, sorter) = (epochs, end, limits, KeySorter(limits))
  }

  var isEmpty: Bool { counts.isEmpty }

  /// Whether it has to be read again with an earlier end.
  var isFull: Bool {
    !hasRoom || obstacle != nil || counts.count > Self.transactionsMax || byteCount > Self.bytesMax && counts.count > 1
  }

  func stop(at commit: HybridTime, by misfit: RowConversion.Misfit) {
    let behind = CommittedTransaction(microseconds: commit.microseconds, count: 1).end
    let error = SQLError(
      .featureNotSupported,
      "cannot send the conversion of column \"\(misfit.column)\" of table \"\(misfit.table)\"",
      detail: "Its old values name the rows for the consumer, and some do not fit its new type.",
      hint:
        "When the consumer has all earlier changes, run the same transaction there, and skip it with "
        + "pg_replication_slot_advance(slot, '\(behind)'). "
        + "Or copy the tables again under a new slot.")
    obstacle = obstacle ?? (commit, error)
  }

  /// An end that leaves about half of its transactions; nil where it has only one.
  var middle: HybridTime? {
    counts.count > 1 ? HybridTime(microseconds: counts.keys.sorted()[(counts.count - 1) / 2], logical: 0xfff) : nil
  }

  /// The place in `epochs` of the one that a time belongs to.
  func place(of time: HybridTime) -> Int { epochs.lastIndex { $0.start <= time } ?? 0 }

  /// - Parameter key: orders the changes that one commit has made of the leaf.
  func add(old: Row?, new: Row?, of leaf: Leaf, key: [UInt8], at time: HybridTime) async throws(SQLError) {
    let phase: Phase
    var value = ByteWriter()
    let (old, new) = try leaf.filtered(old: old, new: new)
    switch (old, new) {
    case (nil, nil): return
    case (_, nil): phase = .delete
    case (nil, _): phase = .insert
    case (let old?, let new?):
      let (freed, taken) = leaf.uniqueKeys.moved(from: old, to: new)
      phase = freed.isEmpty && taken.isEmpty ? .update : .move
    }
    value.writeFixed(leaf.object.id.rawValue)
    for row in [old, new] { value.writeArray(row ?? []) { $0.write($1) } }
    // A table is mostly older than those that refer to it.
    let rank = phase == .delete ? ~leaf.object.id.rawValue : leaf.object.id.rawValue
    try await add(value.bytes, phase, at: time, key: withUnsafeBytes(of: rank.bigEndian) { $0 + key })
  }

  func add(truncationOf tables: [ChangedTable], at time: HybridTime) async throws(SQLError) {
    if tables.isEmpty { return }
    truncated[time] = tables
    try await add([], .truncate, at: time, key: [])
  }

  private func add(_ value: [UInt8], _ phase: Phase, at time: HybridTime, key: [UInt8]) async throws(SQLError) {
    counts[time.microseconds, default: 0] += phase == .move ? 2 : 1
    byteCount += value.count + key.count
    let front = withUnsafeBytes(of: time.rawValue.bigEndian) { Array($0) + [phase.rawValue] }
    if try await !sorter.add(value, under: front + key) { hasRoom = false }
  }

  /// - Parameter emit: returns whether more is wanted. That counts at the end of a transaction.
  /// - Returns: whether all was wanted.
  func play(to emit: (StreamEvent) async throws(SQLError) -> Bool) async throws(SQLError) -> Bool {
    var next = try await nextRecord()
    while let first = next {
      let transaction = CommittedTransaction(
        microseconds: first.time.microseconds, count: counts[first.time.microseconds] ?? 1)
      var number = 0
      func send(_ change: Change) async throws(SQLError) {
        _ = try await emit(.change(change, at: transaction.position(of: number), in: transaction))
        number += 1
      }
      _ = try await emit(.begin(transaction))
      while let record = next, record.time.microseconds == transaction.microseconds {
        let epoch = epochs[place(of: record.time)]
        guard record.phase == .move else {
          try await send(try change(record, in: epoch))
          next = try await nextRecord()
          continue
        }
        var order = UpdateOrder(in: epoch, limits)
        while let move = next, move.phase == .move, move.time == record.time {
          let (leaf, old, new) = try rows(of: move, in: epoch)
          try await order.add(leaf, old: old, new: new)
          next = try await nextRecord()
        }
        try await order.finish(emit: send)
      }
      guard try await emit(.commit(transaction)) else { return false }
    }
    return true
  }

  private typealias Record = (time: HybridTime, phase: Phase?, value: [UInt8])

  private func nextRecord() async throws(SQLError) -> Record? {
    guard let (key, value) = try await sorter.next() else { return nil }
    return (HybridTime(rawValue: key.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }), Phase(rawValue: key[8]), value)
  }

  private func change(_ record: Record, in epoch: Epoch) throws(SQLError) -> Change {
    if record.phase == .truncate { return .truncate(truncated[record.time] ?? []) }
    let (leaf, old, new) = try rows(of: record, in: epoch)
    guard let table = leaf.table else { throw Self.damage }
    return record.phase == .delete
      ? .delete(table, old) : record.phase == .insert ? .insert(table, new) : .update(table, old: old, new: new)
  }

  private func rows(of record: Record, in epoch: Epoch) throws(SQLError) -> (Leaf, old: Row, new: Row) {
    var reader = ByteReader(record.value)
    guard let id: UInt32 = try? reader.readFixed(), let leaf = epoch.leaves[TableID(id)],
      let old = try? reader.readValues(),
      let new = try? reader.readValues()
    else { throw Self.damage }
    return (leaf, old, new)
  }

  static let damage = SQLError(.dataCorrupted, "a sorted change cannot be read")
}

extension ByteReader {
  mutating func readValues() throws(CodingError) -> Row {
    try readArray { reader throws(CodingError) in try reader.readDatum() }
  }
}
