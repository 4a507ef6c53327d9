import Expressions
import Keys
import Schema
import Values

/// What the indexes of a table have to follow its rows with. Pure: a function of the changes alone.
package enum IndexMaintenance {
  /// The mutations of the indexes' relations, to be carried out in this order in the transaction that made the changes:
  /// first every entry that goes away, then every new one, so that a statement may move keys among its rows.
  ///
  /// An update that leaves what an index is made from as it is leaves the index alone.
  /// - Parameter deferred: the relations of indexes whose duplicates are looked for later; their new entries meet nobody until then.
  /// - Throws: what the indexes' expressions throw.
  package static func mutations(
    following changes: [RowChange], of table: TableDescriptor, in catalog: CatalogSnapshot, deferred: Set<TableID> = []
  ) throws(SQLError) -> (removals: [TableMutation], additions: [TableMutation]) {
    var removals: [TableMutation] = []
    var additions: [TableMutation] = []
    for index in table.indexes {
      guard let relation = catalog.tables[index.relation] else {
        throw SQLError(
          .serializationFailure, "index \"\(index.name)\" was dropped by another statement",
          hint: "Run the statement again.")
      }
      let columnsUsed = index.columnsUsed(of: table)
      let concerned = changes.filter { !$0.keeps(columnsUsed) }
      if concerned.isEmpty { continue }
      var change = EntryChanges(
        of: index, on: table, relation: relation, isDeferred: deferred.contains(index.relation))
      for row in concerned { try change.add(row) }
      removals += change.removals
      if let addition = change.addition { additions.append(addition) }
    }
    return (removals, additions)
  }
}

/// The entries of one index that come and go.
private struct EntryChanges {
  private let index: IndexDescriptor
  private let relation: TableDescriptor
  private let maker: IndexEntries
  private let isDeferred: Bool
  private var removed: [[UInt8]] = []
  /// Of a unique index whose table may have duplicates: the entries that were removed.
  private var owned: [Row] = []
  /// Of a deferrable constraint: the keys that they have while duplicates are not judged.
  private var provisional: [[UInt8]] = []
  /// While the index is being filled: the entries that were removed.
  private var unfilled: [Row] = []
  private var added: [(key: [UInt8], entry: Row)] = []

  init(of index: IndexDescriptor, on table: TableDescriptor, relation: TableDescriptor, isDeferred: Bool) {
    self.isDeferred = isDeferred
    self.index = index
    self.relation = relation
    maker = IndexEntries(of: index, on: table)
  }

  mutating func add(_ change: RowChange) throws(SQLError) {
    if index.isInverted {
      let (gone, new) = try maker.difference(of: change)
      for entry in gone { removed.append(try relation.documentKey(for: entry)) }
      if index.state == .writeOnly { unfilled += gone }
      for entry in new where index.state.addsEntries { added.append((try relation.documentKey(for: entry), entry)) }
      return
    }
    let old = try change.old.flatMap { row throws(SQLError) in try maker.entry(for: row) }
    let new = try change.new.flatMap { row throws(SQLError) in
      try maker.entry(for: row, isProvisional: isDeferred)
    }
    if let old, let new, old.elementsEqual(new, by: { $0.isIdentical(to: $1) }) { return }
    if let old { removed.append(try relation.documentKey(for: old)) }
    if let old, index.state == .writeOnly {
      unfilled.append(old)
      if index.isUnique, !index.deferral.isDeferrable { owned.append(old) }
    }
    // The transaction may have written the old entry with its constraint deferred.
    if index.deferral.isDeferrable, let row = change.old,
      let entry = try maker.entry(for: row, isProvisional: true)
    {
      owned.append(entry)
      provisional.append(try relation.documentKey(for: entry))
    }
    if let new, index.state.addsEntries { added.append((try relation.documentKey(for: new), new)) }
  }

  var removals: [TableMutation] {
    func removal(_ removed: [[UInt8]], filter: Expression?) -> TableMutation? {
      if removed.isEmpty { return nil }
      var keys: [[UInt8]] = []
      for place in removed.placesInKeyOrder where removed[place] != keys.last { keys.append(removed[place]) }
      return mutation(.delete(.points(keys), filter: filter))
    }
    // The build may have read the row and not written its entry yet. An entry that is inserted and then deleted leaves a tombstone,
    // which keeps the build from writing it.
    let placeholders = unfilled.isEmpty ? nil : mutation(.insert(rows: unfilled, onConflict: .doNothing))
    // Behind the key of a duplicate another row's entry may stand.
    return [
      placeholders, removal(removed, filter: owned.isEmpty ? nil : isOwned), removal(provisional, filter: nil),
    ].compactMap(\.self)
  }

  /// Whether an entry is of one of the rows that were removed.
  private var isOwned: Expression {
    let positions = index.layout(of: maker.table).primaryKeyPositions
    let columns = relation.columns
    return .or(
      owned.map { entry in
        .and(
          positions.map { position in
            let type = columns[position].type
            return .not(.isDistinct(.column(position, type), .constant(entry[position], type)))
          })
      })
  }

  var addition: TableMutation? {
    if added.isEmpty { return nil }
    let entries = added.map(\.key).placesInKeyOrder.map { added[$0].entry }
    return mutation(.insert(rows: entries, onConflict: onConflict))
  }

  /// Two entries of a unique index with one key are two rows. A plain index has one entry of a row, which may be there
  /// already while the index is built: then it takes the new values.
  private var onConflict: ConflictAction {
    if index.isUnique { return .fail }
    if index.includes.isEmpty || index.isInverted { return .doNothing }
    let assignments = maker.table.map(includesOf: index) { position, type in
      Assignment(column: position, value: .column(relation.columns.count + position, type))
    }
    return .update(assignments, filter: nil)
  }

  private func mutation(_ mutation: Mutation) -> TableMutation {
    TableMutation(table: relation.id, schemaVersion: relation.version, mutation: mutation, returning: nil)
  }
}

extension [[UInt8]] {
  fileprivate var placesInKeyOrder: [Int] {
    guard count > 1 else { return [Int](indices) }
    let first = self[0]
    let shared = reduce(first.count) { shared, key in
      let end = Swift.min(shared, key.count)
      return (0..<end).first { key[$0] != first[$0] } ?? end
    }
    return KeyOrder.places(of: self, sharedCount: shared)
  }
}

extension TableDescriptor {
  fileprivate func map<T>(includesOf index: IndexDescriptor, _ body: (Int, SQLType) -> T) -> [T] {
    let layout = index.layout(of: self)
    return layout.includePositions.map { body($0, layout.columns[$0].type) }
  }
}

extension RowChange {
  /// Whether it is an update that leaves these columns as they are.
  fileprivate func keeps(_ positions: Set<Int>) -> Bool {
    guard let old, let new else { return false }
    return positions.allSatisfy { old[$0].isIdentical(to: new[$0]) }
  }
}
