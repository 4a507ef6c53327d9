import CHeap
import Synchronization

/// The budget that pays for large values.
package protocol ValueAccount: Sendable {
  /// Sets how many bytes all large values take together. A smaller number than before is never refused.
  /// - Throws: 53200.
  func hold(_ bytes: Int) throws(SQLError)
  /// Asks for one call of `ValueLedger.sweep`, soon and from any thread.
  func scheduleSweep()
}

/// Counts the memory of large values against an account: the values that are alive, and the claims of the work that builds others.
///
/// A value can end up anywhere: in an operand, a row, a variable or a plan. So the ledger watches its storage through a weak reference,
/// and a sweep gives back the bytes of the values that have been freed.
package final class ValueLedger: Sendable {
  /// The ledger of this process. It counts nothing until a node gives it an account.
  package static let shared = ValueLedger()

  /// Smaller values are not counted one by one. The operators that keep many of them count those.
  package static var largeBytes: Int { 256 << 10 }
  private static var checkedBytes: Int { 1 << 10 }
  private static var bytesBetweenSweeps: Int { 4 << 20 }

  /// Only its identity and its lifetime are read of the storage.
  private struct Entry: @unchecked Sendable {
    weak var storage: AnyObject?
    var bytes: Int
  }

  private struct State: Sendable {
    var account: (any ValueAccount)?
    var entries: [ObjectIdentifier: Entry] = [:]
    /// Of the entries and the claims.
    var total = 0
    var bytesSinceSweep = 0
    var isSweepScheduled = false

    mutating func add(_ bytes: Int) throws(SQLError) {
      bytesSinceSweep += bytes
      if bytesSinceSweep > ValueLedger.bytesBetweenSweeps { sweep() }
      if (try? account?.hold(total + bytes)) == nil {
        sweep()
        try account?.hold(total + bytes)
      }
      total += bytes
    }

    mutating func subtract(_ bytes: Int) {
      precondition(bytes <= total, "\(bytes) bytes are given back, and \(total) were taken")
      total -= bytes
      try? account?.hold(total)
    }

    mutating func sweep() {
      bytesSinceSweep = 0
      var freed = 0
      for (id, entry) in entries where entry.storage == nil {
        freed += entry.bytes
        entries[id] = nil
      }
      subtract(freed)
    }

    mutating func scheduleSweep() {
      guard !entries.isEmpty, !isSweepScheduled else { return }
      isSweepScheduled = true
      account?.scheduleSweep()
    }
  }

  private let state = Mutex(State())

  package init() {}

  package func charge(to account: any ValueAccount) { state.withLock { $0.account = account } }

  /// Gives back the bytes of the values that have been freed.
  package func sweep() {
    state.withLock { state in
      state.sweep()
      state.isSweepScheduled = false
      state.scheduleSweep()
    }
  }

  func take(_ bytes: Int) throws(SQLError) {
    try state.withLock { state throws(SQLError) in try state.add(bytes) }
  }

  func giveBack(_ bytes: Int) { state.withLock { $0.subtract(bytes) } }

  /// Counts a value for as long as it lives. To count it again only corrects its size.
  /// - Throws: 53200.
  package func count(_ value: Datum) throws(SQLError) {
    let bytes = value.heapSizeEstimate
    // An operator checks for a cancel only between batches, and a batch of such values can be large.
    if bytes >= Self.checkedBytes, apus_heap_must_stop() { throw .largestClient }
    guard bytes >= Self.largeBytes else { return }
    try count(value.storage, bytes: bytes)
  }

  /// The same for a list of values.
  package func count(_ values: [Datum]) throws(SQLError) {
    let bytes = values.sizeEstimate
    guard bytes >= Self.largeBytes else { return }
    try count(values._owner, bytes: bytes)
  }

  private func count(_ storage: AnyObject?, bytes: Int) throws(SQLError) {
    guard let storage else { return }
    let id = ObjectIdentifier(storage)
    let entry = Entry(storage: storage, bytes: bytes)
    try state.withLock { state throws(SQLError) in
      guard state.account != nil else { return }
      // An entry at this address is of the same value, or of a freed one. A sweep must not subtract it again.
      let known = state.entries.updateValue(entry, forKey: id)?.bytes ?? 0
      do throws(SQLError) {
        if bytes > known { try state.add(bytes - known) } else { state.subtract(known - bytes) }
      } catch {
        state.entries[id]?.bytes = known
        throw error
      }
      state.scheduleSweep()
    }
    withExtendedLifetime(storage) {}
  }
}

extension SQLError {
  /// For the statement or the connection that the node stops when its clients have allocated too much.
  package static var largestClient: SQLError {
    SQLError(
      .outOfMemory, "out of memory",
      detail: "The clients of the node have more than memory_mib together, and this one is among the largest.",
      hint: "Work on less data at a time, try again when others are done, or raise memory_mib.")
  }
}

extension Datum {
  /// The object that has the value's bytes or parts. The standard library names it only through underscored members.
  fileprivate var storage: AnyObject? {
    switch self {
    case .text(let text), .json(let text):
      guard case ._native(let object) = text._classify()._form else { return nil }
      return object
    case .bytes(let bytes): return bytes._owner
    case .jsonb(let document): return document.bytes._owner
    case .array(let array): return array.elements._owner
    case .record(let record): return record.values._owner
    // A range is as large as its bounds, which were counted when they were made.
    case .null, .bool, .int2, .int4, .int8, .oid, .float4, .float8, .numeric, .uuid, .date, .time, .timestamp,
      .timestampTZ, .interval, .range:
      return nil
    }
  }
}
