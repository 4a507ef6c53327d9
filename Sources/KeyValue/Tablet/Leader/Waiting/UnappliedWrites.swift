import DequeModule
import Keys
import MVCC
import Storage

/// Rows whose locks a leader handed on when the last holder's commit was proposed, until that entry is applied: the next
/// holder finds here what the last one wrote, over the stored rows (see "Hot rows" on the module's page).
package struct UnappliedWrites {
  private struct Row {
    /// The last entry with which the row's lock was handed on.
    var index: UInt64
    /// Nil where the row was only locked.
    var written: (document: DocumentWrite, time: HybridTime)?
    /// The writes that have deleted or moved a row at this key, oldest first.
    var ends: [(fate: RowFate, time: HybridTime, index: UInt64)] = []
  }

  private var rows: [HashedKey: Row] = [:]
  /// By index, ascending.
  private var handedOn: Deque<(index: UInt64, keys: [HashedKey])> = []

  package init() {}

  package var isEmpty: Bool { rows.isEmpty }

  /// The locks on `keys` are handed on.
  /// - Parameters:
  ///   - documents: what their holder wrote, at `time`.
  ///   - index: of the entry that commits it; never less than that of a call before.
  package mutating func handOn(
    _ keys: Set<HashedKey>, writing documents: [DocumentWrite], at time: HybridTime, index: UInt64
  ) {
    for key in keys { rows[key, default: Row(index: index)].index = index }
    let written = documents.map { HashedKey($0.documentKey) }
    for (key, document) in zip(written, documents) {
      let end = document.fate == .kept ? [] : [(document.fate, time, index)]
      rows[key] = Row(index: index, written: (document, time), ends: (rows[key]?.ends ?? []) + end)
    }
    handedOn.append((index, written + keys))
  }

  /// The store has everything through `index`.
  package mutating func applied(through index: UInt64) {
    while let first = handedOn.first, first.index <= index {
      handedOn.removeFirst()
      for key in first.keys {
        guard let last = rows[key]?.index else { continue }
        if last <= index { rows[key] = nil } else { rows[key]?.ends.removeAll { $0.index <= index } }
      }
    }
  }

  /// The last entry with which the lock of one of these rows was handed on; 0 where there is none.
  package func lastIndex(of keys: [[UInt8]]) -> UInt64 {
    rows.isEmpty ? 0 : keys.reduce(0) { max($0, rows[HashedKey($1)]?.index ?? 0) }
  }

  package func keys(in range: KeyRange) -> [[UInt8]] { rows.keys.map(\.bytes).filter(range.contains) }

  /// The commit time of the last write of a row.
  package func time(of key: [UInt8]) -> HybridTime? { rows[HashedKey(key)]?.written?.time }

  /// What these writes make of the row that was at a key at a time.
  package func fate(of key: [UInt8], after time: HybridTime) -> RowFate {
    rows[HashedKey(key)]?.ends.first { $0.time > time }?.fate ?? .kept
  }

  /// The last writes of these rows.
  package func documents(among keys: [[UInt8]]) -> [[UInt8]: DocumentWrite] {
    Dictionary(
      keys.compactMap { key in rows[HashedKey(key)]?.written.map { (key, $0.document) } },
      uniquingKeysWith: { first, _ in first })
  }
}
