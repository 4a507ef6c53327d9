import Executor
import Expressions
import Keys
import Operations
import Schema
import Values

/// The values of a table's keys and exclusion constraints that an update gives up and takes, as hashes. A consumer checks no
/// deferrable constraint row by row.
struct UniqueKeys {
  private let indexes: [(entries: IndexEntries, relation: TableDescriptor, columns: [Int], global: GlobalKey?)]
  private let table: TableDescriptor
  private let keyPositions: [Int]
  /// Each with the one hash that stands for all of its values.
  fileprivate let exclusions: [(hash: UInt64, constraint: Exclusion)]

  init(of table: TableDescriptor, in catalog: CatalogSnapshot) {
    let immediate = table.indexes.filter { !$0.deferral.isDeferrable }
    self.table = table
    keyPositions = table.keyPositions
    exclusions = immediate.filter(\.isExclusion).compactMap { index in
      guard let relation = catalog.tables[index.relation],
        let constraint = try? Exclusion(index, of: table, in: catalog)
      else { return nil }
      return (Self.hash(relation.storage.keyPrefix), constraint)
    }
    indexes = immediate.filter { $0.isUnique || $0.isExclusion }.compactMap { index in
      let columns = index.columnsUsed(of: table).filter { !table.columns[$0].isHidden }.sorted()
      let global = GlobalKey(index, of: table, in: catalog)
      return catalog.tables[index.relation].map { (IndexEntries(of: index, on: table), $0, columns, global) }
    }
  }

  func moved(from old: Row, to new: Row) -> (freed: [UInt64], taken: [UInt64]) {
    var (freed, taken): ([UInt64], [UInt64]) = ([], [])
    for (entries, relation, columns, global) in indexes where !columns.allSatisfy({ old[$0].isIdentical(to: new[$0]) })
    {
      /// Rows may exclude each other whatever their values are.
      func key(_ row: Row) -> [UInt8]? {
        if entries.index.isExclusion { return relation.storage.keyPrefix }
        return (try? entries.entry(for: row)).flatMap { try? global?.identity(of: $0) ?? relation.documentKey(for: $0) }
      }
      let (before, after) = (key(old), key(new))
      if before == after, !entries.index.isExclusion { continue }
      if let before { freed.append(Self.hash(before)) }
      if let after { taken.append(Self.hash(after)) }
    }
    if !keyPositions.allSatisfy({ old[$0].isIdentical(to: new[$0]) || table.columns[$0].isHidden }),
      let before = try? table.documentKey(for: old), let after = try? table.documentKey(for: new)
    {
      freed.append(Self.hash(before))
      taken.append(Self.hash(after))
    }
    return (freed, taken)
  }

  /// The order has to be the same in every process.
  private static func hash(_ key: [UInt8]) -> UInt64 {
    FNV.hash(key)
  }
}

/// Orders updates that were written together, so that none takes a unique value which another row still has. A statement checks its
/// keys behind its last row, and a consumer at each one.
///
/// An update in a cycle becomes a delete, and an insert behind all other updates. So does one for which memory has no room.
struct UpdateOrder {
  private struct Update {
    var leaf: Leaf
    var old: Row
    var new: Row
    var keys: (freed: [UInt64], taken: [UInt64])
  }

  private var leaves: [TableID: Leaf] = [:]
  /// Each is the id of its leaf, the old row and the new one.
  private var updates: RowKeeper
  /// They go behind all updates. Each is the id of its leaf and the row.
  private var inserts: RowKeeper
  /// One bit for each freed value, in 2²⁰ words at most. A wrong hit only makes an update wait.
  private var freed: [UInt32: UInt64] = [:]

  /// Fixed, since a replay under other settings has to give the same order.
  private static let waitingBytesMax = 16 << 20
  private static let comparedUpdatesMax = 500
  private static let work = "A transaction that changes unique values"

  init(_ limits: ExecutionLimits) {
    updates = RowKeeper(Self.work, limits)
    inserts = RowKeeper(Self.work, limits)
  }

  private static func bit(_ hash: UInt64) -> (word: UInt32, mask: UInt64) {
    (UInt32((hash ^ hash >> 32) >> 6 & 0xf_ffff), 1 << (hash & 63))
  }

  mutating func add(_ leaf: Leaf, old: Row, new: Row) async throws(SQLError) {
    for (word, mask) in leaf.uniqueKeys.moved(from: old, to: new).freed.map(Self.bit) {
      freed[word, default: 0] |= mask
    }
    leaves[leaf.object.id] = leaf
    try await updates.append([[.oid(leaf.object.id.rawValue)] + old + new])
  }

  mutating func add(_ leaf: Leaf, inserted row: Row) async throws(SQLError) {
    leaves[leaf.object.id] = leaf
    try await inserts.append([[.oid(leaf.object.id.rawValue)] + row])
  }

  func finish(emit: (Change) async throws(SQLError) -> Void) async throws(SQLError) {
    var inserts = inserts
    func send(_ update: Update, isSplit: Bool) async throws(SQLError) {
      guard let table = update.leaf.table else { return }
      // A consumer that gets no inserts or no deletes has no copy of the table that a split could keep right.
      guard isSplit, table.hasIdentity, update.leaf.route?.actions.isSuperset(of: [.insert, .delete]) == true else {
        return try await emit(.update(table, old: update.old, new: update.new))
      }
      try await emit(.delete(table, update.old))
      try await inserts.append([[.oid(update.leaf.object.id.rawValue)] + update.new])
    }
    var (waiting, bytes): ([Update], Int) = ([], 0)
    try await each(of: updates) { leaf, values throws(SQLError) in
      let (old, new) = (Array(values.prefix(values.count / 2)), Array(values.suffix(values.count / 2)))
      let update = Update(leaf: leaf, old: old, new: new, keys: leaf.uniqueKeys.moved(from: old, to: new))
      let mayWait = update.keys.taken.map(Self.bit).contains { freed[$0.word, default: 0] & $0.mask != 0 }
      guard mayWait, bytes < Self.waitingBytesMax else { return try await send(update, isSplit: mayWait) }
      waiting.append(update)
      bytes += old.sizeEstimate + new.sizeEstimate
    }
    for (place, isSplit) in Self.order(Self.exactKeys(of: waiting)) { try await send(waiting[place], isSplit: isSplit) }
    try await each(of: inserts) { leaf, values throws(SQLError) in
      if let table = leaf.table { try await emit(.insert(table, Array(values))) }
    }
  }

  private func each(of keeper: RowKeeper, _ body: (Leaf, ArraySlice<Datum>) async throws(SQLError) -> Void)
    async throws(SQLError)
  {
    let cursor = try await keeper.finish().reader
    while let rows = try await cursor.nextRows() {
      for row in rows {
        if case .oid(let id) = row[0], let leaf = leaves[TableID(id)] { try await body(leaf, row.dropFirst()) }
      }
    }
  }

  /// Among few updates, one waits only for those whose old rows do exclude its new one.
  private static func exactKeys(of updates: [Update]) -> [(freed: [UInt64], taken: [UInt64])] {
    var keys = updates.map(\.keys)
    for (place, update) in updates.enumerated() where updates.count <= comparedUpdatesMax {
      for (hash, constraint) in update.leaf.uniqueKeys.exclusions where update.keys.taken.contains(hash) {
        let others = updates.indices.filter { updates[$0].keys.taken.contains(hash) }
        let obstacles = try? constraint.obstacles(to: others.map { updates[$0].old }, among: [update.new])
        keys[place].freed.replace([hash], with: [hash &+ UInt64(place)])
        let awaited = others.indices.filter { obstacles == nil || obstacles?[$0] != nil }
        keys[place].taken.replace([hash], with: awaited.map { hash &+ UInt64(others[$0]) })
      }
    }
    return keys
  }

  /// A depth-first search from each update to those whose values it takes. One that is met again on its own path is in a cycle.
  private static func order(_ updates: [(freed: [UInt64], taken: [UInt64])]) -> [(place: Int, isSplit: Bool)] {
    var holders: [UInt64: [Int]] = [:]
    for (place, update) in updates.enumerated() {
      for value in update.freed { holders[value, default: []].append(place) }
    }
    var order: [(place: Int, isSplit: Bool)] = []
    var (isEntered, isSent) = (updates.map { _ in false }, updates.map { _ in false })
    func holder(before place: Int) -> Int? {
      for value in updates[place].taken {
        while let last = holders[value]?.last, isSent[last] { holders[value]?.removeLast() }
        if let other = holders[value]?.last(where: { $0 != place && !isSent[$0] }) { return other }
      }
      return nil
    }
    for first in updates.indices {
      var path = [first]
      while let place = path.last {
        isEntered[place] = true
        if isSent[place] {
          path.removeLast()
        } else if let other = holder(before: place), !isEntered[other] {
          path.append(other)
        } else {
          let other = holder(before: place)
          isSent[other ?? place] = true
          order.append((other ?? place, other != nil))
        }
      }
    }
    return order
  }
}
