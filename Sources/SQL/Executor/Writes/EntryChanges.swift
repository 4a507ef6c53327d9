import KeyValueLayer
import Schema
import Values

/// The entries of one index that come and go with some changes of rows. Pure: a function of the changes alone.
package struct EntryChanges {
  private let relation: TableDescriptor
  private let maker: IndexEntries
  private var removed: [[UInt8]] = []
  /// Of a unique index whose table may have duplicates: the entries that were removed.
  private var owned: [Row] = []
  /// Of a deferrable constraint: the keys that they have while duplicates are not judged.
  private var provisional: [[UInt8]] = []
  /// While the index is being filled: the entries that were removed.
  private var unfilled: [Row] = []
  private var added: [Row] = []

  package init(_ maker: IndexEntries, relation: TableDescriptor) {
    self.maker = maker
    self.relation = relation
  }

  private var index: IndexDescriptor { _read { yield maker.index } }

  package mutating func add(_ change: RowChange, by models: IndexModels = IndexModels()) throws(SQLError) {
    if index.isInverted {
      let (gone, new) = try maker.difference(of: change, by: models)
      for entry in gone { removed.append(try relation.documentKey(for: entry)) }
      if index.state == .writeOnly { unfilled += gone }
      if index.state.addsEntries { added += new }
      return
    }
    let old = try change.old.flatMap { row throws(SQLError) in try maker.entry(for: row) }
    let new = try change.new.flatMap { row throws(SQLError) in
      try maker.entry(for: row, isProvisional: index.deferral.isDeferrable)
    }
    if let old, let new, old.isIdentical(to: new) { return }
    if let old { removed.append(try relation.documentKey(for: old)) }
    if let old, index.state == .writeOnly {
      unfilled.append(old)
      if index.isUnique, !index.deferral.isDeferrable { owned.append(old) }
    }
    // The transaction may have written the old entry, and not judged it yet.
    if index.deferral.isDeferrable, let row = change.old,
      let entry = try maker.entry(for: row, isProvisional: true)
    {
      owned.append(entry)
      provisional.append(try relation.documentKey(for: entry))
    }
    if let new, index.state.addsEntries { added.append(new) }
  }

  /// Whether each row has its entries, and no build writes any.
  private var hasAllEntries: Bool { index.state == .ready && !index.deferral.isDeferrable }

  package func addRemovals(to batch: inout WriteBatch) {
    // The build may have read the row and not written its entry yet. An entry that is inserted and then deleted leaves a tombstone,
    // which keeps the build from writing it.
    batch.putIfAbsent(unfilled, into: relation)
    if hasAllEntries {
      batch.delete(removed, from: relation)
    } else if owned.isEmpty {
      batch.deleteIfPresent(removed, from: relation)
    } else {
      // Behind the key of a duplicate another row's entry may stand.
      let owner = Array(index.layout(of: maker.table).primaryKeyPositions)
      batch.delete(removed, from: relation, ifSameAs: owned, in: owner)
    }
    batch.deleteIfPresent(provisional, from: relation)
  }

  /// Two entries of a unique index with one key are two rows. A plain index has one entry of a row, which may be there already while the
  /// index is built: then it takes the new values.
  package func addAdditions(to batch: inout WriteBatch) throws(SQLError) {
    var entries = added
    if added.count > 1 {
      entries = try added.map { entry throws(SQLError) in try relation.documentKey(for: entry) }.placesInKeyOrder.map {
        added[$0]
      }
    }
    if index.isUnique {
      batch.insert(entries, into: relation)
    } else if index.isExclusion || !hasAllEntries && !(index.access?.hasPayloads ?? !index.includes.isEmpty) {
      batch.putIfAbsent(entries, into: relation)
    } else {
      batch.put(entries, into: relation)
    }
  }
}
