import Catalog
import Coding
import Executor
import Keys
import Schema
import Values

/// Derives the changes of leaves that a change of definitions has made, or has given other keys ("New keys" on the module's page).
final class Transition {
  private let before: Epoch
  private let after: Epoch
  private let reader: VersionReader
  private let limits: ExecutionLimits
  private var knownPending: [TableID: PendingTable?] = [:]

  init(before: Epoch, after: Epoch, reader: VersionReader, limits: ExecutionLimits) {
    self.before = before
    self.after = after
    self.reader = reader
    self.limits = limits
  }

  private var time: HybridTime { after.start }

  /// Whether the rows of a later leaf are where they were, so that their versions tell the changes.
  func keepsKeys(_ leaf: Leaf) -> Bool { before.leaves[leaf.object.id]?.range == leaf.range }

  /// For the commit's own versions in a leaf that `keepsKeys`.
  func history(ofKept leaf: Leaf) async throws(SQLError) -> RowHistory {
    guard let old = before.leaves[leaf.object.id] else { return RowHistory(leaf: leaf, reader: reader) }
    if Self.haveSameColumns(old.root, leaf.root) {
      let renames = try await changes(of: leaf.route?.target ?? leaf.object) {
        $0.name != $1.name || $0.schema != $1.schema
      }
      return RowHistory(leaf: leaf, reader: reader, former: renames.first.map { (old, $0.number) })
    }
    return RowHistory(
      leaf: leaf, reader: reader, floor: try await changesOfColumns(of: leaf).last,
      conversion: RowConversion(from: old, to: leaf))
  }

  func addChanges(to window: Window) async throws(SQLError) {
    for old in before.wanted where after.catalog.tables[old.object.id] == nil && old.object.partition == nil {
      if try await pending(old.object.id) != nil { _ = try await addSteps(atFormerKeysOf: old, to: window) }
    }
    guard !after.wanted.allSatisfy(keepsKeys) else { return }
    var emptied: [Leaf] = []
    for leaf in after.wanted.sorted(by: { $0.object.id < $1.object.id }) where !keepsKeys(leaf) {
      if let old = before.leaves[leaf.object.id] {
        guard try await isEmptied(old, to: leaf) else {
          if try await !isOnlyMoved(leaf) { try await addDifference(from: old, to: leaf, to: window) }
          continue
        }
        emptied.append(leaf)
      }
      let place = try await floor(of: leaf)
      try await addSteps(of: leaf, behind: place, to: window) { row, key throws(SQLError) in
        try await window.add(old: nil, new: row, of: leaf, key: key, at: place)
      }
    }
    var wasWritten = false
    for leaf in emptied where try await addSteps(atFormerKeysOf: leaf, to: window) { wasWritten = true }
    if !wasWritten, try await isLoad(of: emptied) { return }
    try await addTruncations(of: emptied.filter { $0.route?.actions.contains(.truncate) == true }, to: window)
  }

  /// Of a leaf whose keys are new. A load has written its rows before the commit, and without steps.
  /// - Parameter take: gets the rows that the leaf had at the floor, with their keys.
  private func addSteps(
    of leaf: Leaf, behind floor: StepPlace, to window: Window, take: (Row, [UInt8]) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    try await reader.read([leaf.range], since: nil, at: time) { version throws(SQLError) in
      if version.time < time, let row = try leaf.row(version.row) { try await take(row, version.key) }
      return !window.isFull
    }
    let history = RowHistory(leaf: leaf, reader: reader, floor: floor)
    try await reader.read([leaf.range], since: time.previous, at: time, stepsFrom: .max) { version throws(SQLError) in
      let row = try await history.addSteps(of: version, over: try leaf.row(version.former), to: window)
      if let row { try await take(row, version.key) }
      return !window.isFull
    }
  }

  /// Those before the table was dropped, emptied or copied, unless it had got other columns by then.
  /// - Returns: whether there are any.
  private func addSteps(atFormerKeysOf leaf: Leaf, to window: Window) async throws(SQLError) -> Bool {
    let end = try await changesOfKeys(of: leaf, withCopies: true).map(\.number).min() ?? .max
    guard let old = before.leaves[leaf.object.id], old.route != nil,
      try await changesOfColumns(of: leaf).allSatisfy({ $0.number >= end })
    else { return false }
    var isFound = false
    try await reader.read([old.range], since: time.previous, at: time, stepsFrom: .max) { version throws(SQLError) in
      isFound = true
      try await RowHistory(leaf: old, reader: reader).add(version, to: window)
      return !window.isFull
    }
    return isFound
  }

  private func addTruncations(of emptied: [Leaf], to window: Window) async throws(SQLError) {
    var leaves: [StepPlace: [Leaf]] = [:]
    for leaf in emptied {
      let loads = try await pending(leaf.root.id)?.states.filter { $0.cause == .load }.map(\.statement) ?? []
      for place in try await changesOfKeys(of: leaf, withCopies: false) where !loads.contains(place.number) {
        leaves[place, default: []].append(leaf)
      }
    }
    // A new table may refer to an emptied one, and a consumer can empty these two only together.
    for leaf in after.wanted where !leaves.isEmpty && before.leaves[leaf.object.id] == nil {
      guard leaf.route?.actions.contains(.truncate) == true else { continue }
      for place in try await changesOfKeys(of: leaf, withCopies: false) { leaves[place]?.append(leaf) }
    }
    var truncated: Set<TableID> = []
    for (place, together) in leaves.sorted(by: { $0.key.number < $1.key.number }) {
      let ids = Set(together.map(\.object.id))
      // As in PostgreSQL, the consumer of a partitioned table does not hear that some of its partitions were emptied.
      var told = Set(after.wanted.filter { !ids.contains($0.object.id) }.compactMap(\.route?.target.id))
      let tables = together.compactMap(\.table).filter { told.insert($0.id).inserted }
      // Below cluster version 14, a load that empties its table again has no mark.
      if truncated.isSuperset(of: tables.map(\.id)) { continue }
      truncated.formUnion(tables.map(\.id))
      try await window.add(truncationOf: tables, at: place)
    }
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
  private func pending(_ id: TableID) async throws(SQLError) -> PendingTable? {
    if let known = knownPending[id] { return known }
    let key = CatalogRecord.Key.pending(id)
    var found: PendingTable?
    try await reader.read([KeyRange(prefix: key.encoded)].compactMap(\.self), since: nil, at: time.previous) {
      version throws(SQLError) in
      if case .pending(_, let pending)? = try CatalogRecord(key, version.row) { found = pending }
      return false
    }
    knownPending.updateValue(found, forKey: id)
    return found
  }

  private func pendingStates(of id: TableID) async throws(SQLError) -> [TableDescriptor?] {
    try await pending(id)?.states.map(\.table) ?? []
  }

  /// The statements that have made an object, or have changed it in some way.
  private func changes(of object: TableDescriptor, where differ: (TableDescriptor, TableDescriptor) -> Bool)
    async throws(SQLError) -> [StepPlace]
  {
    let pending = try await pending(object.id)
    var earlier = before.catalog.tables[object.id]
    var places: [StepPlace] = []
    for state in pending?.states ?? [PendingTable.State(statement: 0, table: object)] {
      if let table = state.table, earlier.map({ differ($0, table) }) ?? true {
        places.append(StepPlace(time: time, transaction: pending?.owner.start.rawValue ?? 0, number: state.statement))
      }
      earlier = state.table
    }
    return places
  }

  private func changesOfKeys(of leaf: Leaf, withCopies: Bool) async throws(SQLError) -> [StepPlace] {
    let ofTable = try await changes(of: leaf.root) { $0.storage != $1.storage && (withCopies || !$0.isFrozen) }
    if leaf.object.partition == nil { return ofTable }
    return ofTable + (try await changes(of: leaf.object) { $0.partition?.number != $1.partition?.number })
  }

  /// From here on the leaf has the keys and the columns of the commit.
  private func floor(of leaf: Leaf) async throws(SQLError) -> StepPlace {
    let all = try await changesOfKeys(of: leaf, withCopies: true) + changesOfColumns(of: leaf)
    return all.max { $0.number < $1.number } ?? StepPlace(time: time)
  }

  private func changesOfColumns(of leaf: Leaf) async throws(SQLError) -> [StepPlace] {
    try await changes(of: leaf.root) { !Self.haveSameColumns($0, $1) }
  }

  private static func haveSameColumns(_ old: TableDescriptor, _ new: TableDescriptor) -> Bool {
    old.id == new.id
      && old.columns.elementsEqual(new.columns) { $0.id == $1.id && $0.type == $1.type && $0.isHidden == $1.isHidden }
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
    let place = try await floor(of: new)
    let common = new.root.columns.indices.filter { conversion.sources[$0] != nil }
    let identity =
      new.table.flatMap { $0.identity == .full ? nil : $0.columns.filter(\.isInIdentity).map(\.position) } ?? []
    let keys = [new.root.hasUserKey ? new.root.userKeyPositions : [], identity]
    let key = keys.first { !$0.isEmpty && $0.allSatisfy(common.contains) } ?? common
    // `ATTACH` and `DETACH` may move rows by steps that are not the user's.
    let hasOwnSteps = old.root.id == new.root.id && old.object.partition?.number == new.object.partition?.number
    let wasWritten = hasOwnSteps ? try await addSteps(atFormerKeysOf: new, to: window) : false
    let olds = SortedRows(sorter: KeySorter(limits), columns: key)
    try await reader.read([old.range], since: nil, at: wasWritten ? time : time.previous) { version throws(SQLError) in
      let row = try conversion.row(version.row) { window.stop(at: time, by: $0) }
      if let row { try await olds.add(row, at: version.key) }
      return true
    }
    let news = SortedRows(sorter: KeySorter(limits), columns: key)
    try await addSteps(of: new, behind: hasOwnSteps ? place : StepPlace(time: time, number: .max), to: window) {
      row, key throws(SQLError) in
      try await news.add(row, at: key)
    }
    var (gone, come, number) = (try await olds.next(), try await news.next(), UInt64(0))
    while gone != nil || come != nil, !window.isFull {
      let takesOld = gone.map { gone in come.map { !KeyRange.isLess($0.match, gone.match) } ?? true } ?? false
      let takesNew = !takesOld || gone?.match == come?.match
      number += 1
      try await window.add(
        old: takesOld ? gone?.row : nil, new: takesNew ? come?.row : nil, of: new,
        key: withUnsafeBytes(of: number.bigEndian) { Array($0) }, at: place)
      if takesOld { gone = try await olds.next() }
      if takesNew { come = try await news.next() }
    }
  }

  private struct SortedRows {
    let sorter: KeySorter
    let columns: [Int]

    func add(_ row: Row, at key: [UInt8]) async throws(SQLError) {
      var match = ByteWriter()
      for position in columns { match.write(row[position]) }
      let value = CodedPair(match.bytes.count, row).encoded()
      guard try await sorter.add(value, under: match.bytes + key) else { throw .transactionTooLarge }
    }

    func next() async throws(SQLError) -> (match: [UInt8], row: Row)? {
      guard let (key, value) = try await sorter.next() else { return nil }
      guard let fields = try? CodedPair<Int, Row>(decodingStartOf: value) else { throw Window.damage }
      return (Array(key.prefix(fields.first)), fields.second)
    }
  }
}
