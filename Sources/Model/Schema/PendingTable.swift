import Coding
import Keys

/// What a transaction that is not over has made of a table, an index's relation included: it counts for nobody else until
/// the transaction commits.
///
/// As long as it is there nobody else changes the table or writes to it; reading goes on.
package struct PendingTable: Sendable {
  package var owner: TransactionID
  /// After each statement of the owner that changed the table, oldest first; never empty.
  package var states: [State]
  /// The greatest version that any state had, also of those that were taken back: none is used twice.
  package var lastVersion: UInt32
  /// Relations of indexes that the owner has dropped: until it is over nobody reads them.
  package var hiddenIndexes: [TableID] = []
  /// Of a sequence: the position of each counter that the owner has replaced, oldest first. A rollback restores one of them.
  package var formerValues: [FormerValue] = []

  package struct FormerValue: Sendable {
    package var position: SequencePosition
    /// The owner's statement that replaced the counter.
    package var statement: UInt32
    package init(position: SequencePosition, statement: UInt32) {
      self.position = position
      self.statement = statement
    }
  }

  package struct State: Sendable {
    /// Its number is the state's form, where that has a table. All but the first are from cluster version 14 on.
    package enum Cause: UInt8, Sendable {
      case change = 1
      /// A bulk load has given the empty table new storage.
      case load
      /// `CREATE TABLE`.
      case creation
    }

    /// The owner's statement that made it.
    package var statement: UInt32
    /// Nil where the table was dropped.
    package var table: TableDescriptor?
    package var cause: Cause
    package init(statement: UInt32, table: TableDescriptor?, cause: Cause = .change) {
      self.cause = cause
      self.statement = statement
      self.table = table
    }
  }

  package init(owner: TransactionID, states: [State], lastVersion: UInt32) {
    self.owner = owner
    self.states = states
    self.lastVersion = lastVersion
  }

  /// As the owner sees it now.
  package var newest: TableDescriptor? { states.last?.table }

  /// The table that all sessions see, with the indexes ready that the owner hides.
  package func defined(_ base: TableDescriptor) -> TableDescriptor {
    var table = base
    for (place, index) in base.indexes.enumerated()
    where index.state == .dropping && hiddenIndexes.contains(index.relation) {
      table.indexes[place].state = .ready
    }
    return table
  }

  /// The version that the table gets when a rollback drops all states.
  package var restoredVersion: UInt32 { lastVersion + 1 }
}

extension CatalogSnapshot {
  /// The table that a request means, which names the version that it was made for: what everybody sees, or what a
  /// transaction has made of it. No two of them have the same version.
  package func table(_ id: TableID, version: UInt32) -> TableDescriptor? {
    if let table = tables[id], table.version == version { return table }
    guard let states = pending[id]?.states else { return nil }
    return states.lazy.compactMap(\.table).first { $0.version == version }
  }

  /// A table, if only for its name: where nobody but a transaction sees it, as that one does.
  package func anyTable(_ id: TableID) -> TableDescriptor? { tables[id] ?? pending[id]?.newest }

  /// The catalog as a transaction sees it: with its own changes.
  package func view(of transaction: TransactionID) -> CatalogSnapshot {
    let tables = (views ?? TransactionViews()).tables(of: transaction, over: tables, pending)
    return with(tables, revisions: Revisions(), incomplete: [])
  }

  /// Whether an index is complete and belongs to its table's committed definition. An open transaction that drops it keeps only readers
  /// from it. A statement that writes is bound with it, and then waits for that transaction.
  package func isDefined(_ index: IndexDescriptor, of table: TableID) -> Bool {
    index.state.isReadable || index.state == .dropping && pending[table]?.hiddenIndexes.contains(index.relation) == true
  }

  /// The objects with all such indexes ready.
  var definedObjects: ObjectTable {
    var objects = tables
    for (id, held) in pending where !held.hiddenIndexes.isEmpty { objects[id] = tables[id].map(held.defined) }
    return objects
  }

  /// The catalog with these objects, as the system catalogs show it. No plan may be made with it.
  package var asDefined: CatalogSnapshot {
    guard pending.values.contains(where: { !$0.hiddenIndexes.isEmpty }) else { return self }
    return derived.value(for: TableID(0)) { with(definedObjects) } ?? self
  }

  /// Whether a transaction has made or emptied the table: no other transaction can have rows in it, except in `transferredStorages`.
  package func isPrivate(_ table: TableID, to transaction: TransactionID) -> Bool {
    guard let pending = pending[table], pending.owner == transaction, let newest = pending.newest else { return false }
    return newest.storage != tables[table]?.storage
  }

  /// Whether a transaction has created a table, or its index with it, and has given it no rows but by ordinary writes. These count
  /// from the commit on, so the snapshots of before can read the table, and find it empty.
  package func isAsCreated(_ id: TableID) -> Bool {
    guard let own = pending[id], own.states[0].cause == .creation, let newest = own.newest else { return false }
    return newest.readableFrom == .zero && own.states.allSatisfy { $0.table?.storage == newest.storage }
      && (newest.partitioning == nil || transferredStorages(to: id, by: own.owner).isEmpty)
      && (newest.indexedTable.map(isAsCreated) ?? true)
  }

  /// The number of a partition that a transaction drops, detaches or empties; nil where the table keeps all.
  package func droppedNumber(of table: TableDescriptor, by owner: TransactionID) -> Int16? {
    guard table.partitioning != nil else { return nil }
    return partitions(of: table).first { object in
      guard let own = pending[object.id], own.owner == owner else { return false }
      let after = own.newest?.partition
      return after?.table != table.id || after?.number != object.partition?.number
    }?.partition?.number
  }

  /// The transaction that keeps others from writing to a table, or from changing it.
  package func holder(of table: TableID, besides transaction: TransactionID? = nil) -> TransactionID? {
    pending[table].flatMap { $0.owner == transaction ? nil : $0.owner }
  }
}

extension PendingTable: Record {
  package static var blank: Self {
    Self(owner: TransactionID(start: .zero, client: 0, gateway: NodeID(0)), states: [], lastVersion: 0)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(SchemaFormat.version, of: "pending table")
    try coder.field(&owner)
    try coder.field(&lastVersion)
    try coder.field(&hiddenIndexes)
    try coder.field(&states)
    try coder.field(&formerValues)
    try coder.require(!states.isEmpty, "pending table without a state")
  }
}

extension PendingTable.State: Record {
  package static var blank: Self { Self(statement: 0, table: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&statement)
    var form = table == nil ? 0 : cause.rawValue
    try coder.field(&form)
    if form == 0 { return }
    guard let known = Cause(rawValue: form) else { throw .malformed(what: "form of a pending state") }
    cause = known
    try coder.present(&table)
  }
}

extension PendingTable.FormerValue: Record {
  package static var blank: Self { Self(position: .blank, statement: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&position)
    try coder.field(&statement)
  }
}
