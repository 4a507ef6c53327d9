import Coding
import Executor
import Keys
import MVCC
import Schema
import Sessions
import Values

/// The changes of an interval of time. They come in key order, and leave in the order of their commits and steps.
final class Window {
  /// In this order a consumer with unique keys can apply the changes that were written together.
  enum Phase: UInt8 {
    case truncate, delete, update
    /// An update that changes a unique value.
    case move
    case insert
  }

  /// Oldest first. The first has begun before the window.
  let epochs: [Epoch]
  /// Inclusive; it ends a microsecond.
  let end: HybridTime
  let limits: ExecutionLimits
  private let sorter: KeySorter
  private(set) var truncated: [StepPlace: [ChangedTable]] = [:]
  private(set) var microseconds: [UInt64: Microsecond] = [:]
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

  var isEmpty: Bool { microseconds.isEmpty }

  /// Whether it has to be read again with an earlier end.
  var isFull: Bool {
    !hasRoom || obstacle != nil || microseconds.count > Self.transactionsMax
      || byteCount > Self.bytesMax && microseconds.count > 1
  }

  func stop(at commit: HybridTime, by misfit: RowConversion.Misfit) {
    let behind = StreamPosition(after: commit)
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
    microseconds.count > 1
      ? HybridTime(microseconds: microseconds.keys.sorted()[(microseconds.count - 1) / 2], logical: 0xfff) : nil
  }

  /// The place in `epochs` of the one that a time belongs to.
  func place(of time: HybridTime) -> Int { epochs.lastIndex { $0.start <= time } ?? 0 }

  /// - Parameters:
  ///   - key: orders the changes of the leaf at one place.
  ///   - age: how many later steps the commit has at that key.
  func add(
    old: Row?, new: Row?, of leaf: Leaf, key: [UInt8], at place: StepPlace, _ step: RowStep? = nil, age: UInt32 = 0
  )
    async throws(SQLError)
  {
    if step?.isInternal ?? true, let old, let new, leaf.areAlike(old, new) { return }
    // A filter needs both halves of a change of the key.
    let isHalf = step?.newKey != nil || step?.isArrival == true && old == nil
    let (old, new) = isHalf ? (old, new) : try leaf.filtered(old: old, new: new)
    let phase: Phase
    switch (old, new) {
    case (nil, nil): return
    case (_, nil): phase = isHalf ? .move : .delete
    case (nil, _): phase = isHalf ? .move : .insert
    case (let old?, let new?):
      let (freed, taken) = leaf.uniqueKeys.moved(from: old, to: new)
      phase = freed.isEmpty && taken.isEmpty ? .update : .move
    }
    var value = ByteWriter(reservingCapacity: 256)
    value.writeFixed(leaf.object.id.rawValue)
    // The first steps of a transaction that changes definitions may belong to the epoch before it.
    value.write(epochs[self.place(of: place.time)].leaves[leaf.object.id] !== leaf)
    for row in [old, new] { value.writeArray(row ?? []) { $0.write($1) } }
    var order = place.key
    order.append(phase.rawValue)
    order.append(network: phase == .insert ? step?.place ?? 0 : 0)
    // A table is mostly older than those that refer to it.
    order.append(network: phase == .delete ? ~leaf.object.id.rawValue : leaf.object.id.rawValue)
    order += step?.newKey ?? key
    order.append(network: step?.newKey == nil ? ~age : 0)
    try await add(value.bytes, at: place, under: order, positions: phase == .move && !isHalf ? 2 : 1)
  }

  func add(truncationOf tables: [ChangedTable], at place: StepPlace) async throws(SQLError) {
    truncated[place] = tables
    try await add([], at: place, under: place.key + [Phase.truncate.rawValue], positions: 1)
  }

  private func add(_ value: [UInt8], at place: StepPlace, under key: [UInt8], positions: Int) async throws(SQLError) {
    microseconds[place.time.microseconds, default: Microsecond(of: place.time)].add(place, positions: positions)
    byteCount += value.count + key.count
    if try await !sorter.add(value, under: key) { hasRoom = false }
  }

  struct Record {
    let place: StepPlace
    let phase: Phase
    /// The same for the two halves of a change of the key.
    let subject: ArraySlice<UInt8>
    /// Nil for `TRUNCATE`.
    var leaf: Leaf?
    var old: Row?
    var new: Row?

    var message: LogicalMessage? { leaf?.wantsMessage == nil ? nil : new.flatMap(LogicalMessage.init) }
  }

  /// The first call ends the adding.
  func nextRecord() async throws(SQLError) -> Record? {
    guard let (key, value) = try await sorter.next() else { return nil }
    guard let phase = Phase(rawValue: key[StepPlace.keyCount]) else { throw Self.damage }
    var record = Record(place: StepPlace(key: key), phase: phase, subject: key.dropLast(4))
    if phase == .truncate { return record }
    var reader = ByteReader(value)
    guard let id: UInt32 = try? reader.readFixed(), let isEarlier = try? reader.readBool(),
      let leaf = epochs[place(of: record.place.time) - (isEarlier ? 1 : 0)].leaves[TableID(id)],
      let old = try? reader.readValues(), let new = try? reader.readValues()
    else { throw Self.damage }
    record.leaf = leaf
    record.old = old.isEmpty ? nil : old
    record.new = new.isEmpty ? nil : new
    return record
  }

  static let damage = SQLError(.dataCorrupted, "a sorted change cannot be read")
}

extension ByteReader {
  mutating func readValues() throws(CodingError) -> Row {
    try readArray { reader throws(CodingError) in try reader.readDatum() }
  }
}
