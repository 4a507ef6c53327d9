import Catalog
import Coding
import Executor
import Keys
import Schema
import Values

/// Derives the changes of leaves that a change of definitions has made, or has given other keys ("New keys" on the module's page).
struct Transition {
  let before: Epoch
  let after: Epoch
  let reader: VersionReader
  let limits: ExecutionLimits

  private var time: HybridTime { after.start }

  /// Whether the rows of a later leaf are where they were, so that their versions tell the changes.
  func keepsKeys(_ leaf: Leaf) -> Bool { before.leaves[leaf.object.id]?.range == leaf.range }

  func addChanges(to window: Window) async throws(SQLError) {
    guard !after.wanted.allSatisfy(keepsKeys) else { return }
    var emptied: [Leaf] = []
    for (id, leaf) in after.leaves.sorted(by: { $0.key < $1.key }) where !keepsKeys(leaf) {
      if let old = before.leaves[id] {
        guard try await isEmptied(old, to: leaf) else {
          if leaf.route != nil, try await !isOnlyMoved(leaf) {
            try await addDifference(from: old, to: leaf, to: window)
          }
          continue
        }
        emptied.append(leaf)
      }
      guard leaf.route != nil else { continue }
      try await reader.read([leaf.range], since: nil, at: time) { version throws(SQLError) in
        try await window.add(old: nil, new: try leaf.row(version.row), of: leaf, key: version.key, at: time)
        return !window.isFull
      }
    }
    if try await isLoad(of: emptied.filter { $0.route != nil }) { return }
    let ids = Set(emptied.map(\.object.id))
    // As in PostgreSQL, the consumer of a partitioned table does not hear that some of its partitions were emptied.
    let partial = Set(after.wanted.filter { !ids.contains($0.object.id) }.compactMap(\.route?.target.id))
    var told = partial
    let tables = emptied.filter { $0.route?.actions.contains(.truncate) == true }.compactMap(\.table)
    try await window.add(truncationOf: tables.filter { told.insert($0.id).inserted }, at: time)
  }

  // MARK: What has happened

  /// Tells `TRUNCATE` from a copy of the rows. A copy freezes its table first, and `ATTACH` drops its own.
  private func isEmptied(_ old: Leaf, to new: Leaf) async throws(SQLError) -> Bool {
    guard old.root.id == new.root.id else { return false }
    let isPartition = new.object.partition != nil
    if isPartition, try await pendingStates(of: new.object.id).contains(where: { $0 == nil }) { return false }
    if old.object.partition?.number != new.object.partition?.number { return true }
    let pending = try await pendingStates(of: new.root.id)
    if pending.contains(where: { $0 == nil }) { return false }
    let states = [old.root] + pending.compactMap(\.self) + [new.root]
    return zip(states, states.dropFirst()).contains { $0.storage != $1.storage && !$0.isFrozen }
  }

  /// What the committing transaction has made of an object, step by step.
  private func pendingStates(of id: TableID) async throws(SQLError) -> [TableDescriptor?] {
    let key = CatalogRecord.Key.pending(id)
    var states: [TableDescriptor?] = []
    try await reader.read([KeyRange(prefix: key.encoded)].compactMap(\.self), since: nil, at: time.previous) {
      version throws(SQLError) in
      if case .pending(_, let pending)? = try CatalogRecord(key, version.row) { states = pending.states.map(\.table) }
      return false
    }
    return states
  }

  /// A load gives empty tables new keys, as `TRUNCATE` does, and writes its rows before it commits.
  private func isLoad(of emptied: [Leaf]) async throws(SQLError) -> Bool {
    func hadRows(in ranges: [KeyRange]) async throws(SQLError) -> Bool {
      var found = false
      try await reader.read(ranges.merged, since: nil, at: time.previous) { _ in
        found = true
        return false
      }
      return found
    }
    guard try await hadRows(in: emptied.map(\.range)) else { return false }
    return try await !hadRows(in: emptied.compactMap { before.leaves[$0.object.id]?.range })
  }

  // MARK: A copy

  /// Whether the table has moved with exactly its rows, and its transaction has written nothing to it afterwards.
  private func isOnlyMoved(_ leaf: Leaf) async throws(SQLError) -> Bool {
    var moved: HybridTime?
    try await reader.read([CatalogRecord.pendingObjects], since: nil, at: time.previous) { version throws(SQLError) in
      guard let key = CatalogRecord.Key(decoding: version.key),
        case .pending(_, let pending)? = try CatalogRecord(key, version.row), let copy = pending.states[0].table,
        copy.name == CopyName.move.of(leaf.root.id), copy.storage == leaf.root.storage
      else { return true }
      // The record was last written when the table took the copy's storage.
      moved = version.time
      return false
    }
    guard let moved else { return false }
    var isWritten = false
    do throws(SQLError) {
      try await reader.read([leaf.range], since: moved, at: time) { _ in
        isWritten = true
        return false
      }
    } catch  where error.state == SQLError.snapshotTooOld.state {
      return false
    }
    return !isWritten
  }

  /// Compares the rows before with those after. Most often they are the same.
  private func addDifference(from old: Leaf, to new: Leaf, to window: Window) async throws(SQLError) {
    let conversion = RowConversion(from: old, to: new)
    let common = new.root.columns.indices.filter { conversion.sources[$0] != nil }
    let identity =
      new.table.flatMap { $0.identity == .full ? nil : $0.columns.filter(\.isInIdentity).map(\.position) } ?? []
    let keys = [new.root.hasUserKey ? new.root.userKeyPositions : [], identity]
    let key = keys.first { !$0.isEmpty && $0.allSatisfy(common.contains) } ?? common
    let olds = try await sorted(old.range, at: time.previous, by: key) { packed throws(SQLError) in
      try conversion.row(packed) { window.stop(at: time, by: $0) }
    }
    let news = try await sorted(new.range, at: time, by: key, new.row)
    var (gone, come, number) = (try await olds.next(), try await news.next(), UInt64(0))
    while gone != nil || come != nil, !window.isFull {
      let takesOld = gone.map { gone in come.map { !KeyRange.isLess($0.match, gone.match) } ?? true } ?? false
      let takesNew = !takesOld || gone?.match == come?.match
      number += 1
      try await window.add(
        old: takesOld ? gone?.row : nil, new: takesNew ? come?.row : nil, of: new,
        key: withUnsafeBytes(of: number.bigEndian) { Array($0) }, at: time)
      if takesOld { gone = try await olds.next() }
      if takesNew { come = try await news.next() }
    }
  }

  private struct SortedRows {
    let sorter: KeySorter

    func next() async throws(SQLError) -> (match: [UInt8], row: Row)? {
      guard let (key, value) = try await sorter.next() else { return nil }
      var reader = ByteReader(value)
      guard let count = try? reader.readVarint(), let row = try? reader.readValues() else { throw Window.damage }
      return (Array(key.prefix(Int(count))), row)
    }
  }

  private func sorted(
    _ range: KeyRange, at time: HybridTime, by columns: [Int], _ decode: (ArraySlice<UInt8>) throws(SQLError) -> Row?
  ) async throws(SQLError) -> SortedRows {
    let sorter = KeySorter(limits)
    try await reader.read([range], since: nil, at: time) { version throws(SQLError) in
      guard let row = try decode(version.row) else { return true }
      var (match, value) = (ByteWriter(), ByteWriter())
      for position in columns { match.write(row[position]) }
      value.writeCount(match.bytes.count)
      value.writeArray(row) { $0.write($1) }
      guard try await sorter.add(value.bytes, under: match.bytes + version.key) else { throw .transactionTooLarge }
      return true
    }
    return SortedRows(sorter: sorter)
  }
}
