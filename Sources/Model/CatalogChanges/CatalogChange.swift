import Expressions
import Keys
import Schema
import Values

/// One change of the catalog: decided at the catalog's leader, all or nothing.
package indirect enum CatalogChange: Sendable {
  case createTable(NewTable, ifNotExists: Bool)
  /// All of them or none; the error names the first that is missing, unless `ifExists`. With `cascade` the foreign keys
  /// of other tables that refer to them go, too; without, they stand in the way (2BP01).
  case dropTables([TableName], ifExists: Bool, cascade: Bool)
  /// New, empty tablets for each table and its indexes in one step; the old ones go away. Refused (0A000) while another
  /// table's foreign key refers to one of them. A partition gets a new number instead.
  /// - Parameter isLoad: the transaction has locked the tables and found them empty, so foreign keys may refer to them.
  case truncate([TableID], isLoad: Bool = false)
  /// Forbids (or allows again) writing to a table, under a new version: a tablet that answers reads of that version takes
  /// no writes any more. Refused if the table's version is not `expectedVersion`.
  case freeze(TableID, expectedVersion: UInt32, isFrozen: Bool)
  /// Puts an already filled table (`by`) in the place of another in one step: it takes the name, and the other one goes
  /// away with its tablets. Refused if the old table's version is not `expectedVersion`.
  case replaceStorage(of: TableID, expectedVersion: UInt32, by: TableID)
  /// Has a table and its indexes go on where a copy of it lies in another tablespace, which has an index for each of those in
  /// the table's tablespace, in their order. The copy goes away. Refused if the table's version is not `expectedVersion`.
  case moveStorage(of: TableID, expectedVersion: UInt32, to: TableID)
  /// Gives tables and partitions the ids of objects that the same transaction has dropped: each key is an id of now.
  case inheritIDs([TableID: TableID])
  /// Gives the successor of an attached table or a detached partition its storages.
  case transferStorage([StorageTransfer])
  /// Makes an index in state `deleteOnly`.
  case createIndex(NewIndex, on: TableID, ifNotExists: Bool)
  case alterTable(TableID, TableAlteration)
  case tablespace(String, TablespaceChange)
  /// Whether a node is to give up its replicas.
  case node(NodeID, isLeaving: Bool)
  /// Raises a node's `readLeaseEpoch` above this one. Answered when the node surely reads under no lease of that epoch.
  case endReadLeases(of: NodeID, epoch: UInt64)
  /// Gives a number to a node that wants to join, and lets it in. Nil: the next that no node ever had, or the one of the node
  /// that was at the same address and is not heard any more.
  case joinNode(NodeID?, rpcAddress: String)
  /// Records that a request has used a join token. Refused if another request has.
  case spendToken(UInt64, by: [UInt8])
  /// A node that has nothing left leaves the cluster for good.
  case removeNode(NodeID)
  /// Makes a view, a sequence or a schema; its id is chosen by the placement service.
  case createObject(TableDescriptor)
  /// Puts another descriptor in the place of an object's, whose version it names (55000 if that is not the newest). What
  /// follows from it is done with it: indexes that it does not list go away, and so do sequences of columns that it has
  /// not; objects of a schema take its new name.
  case redefine(TableDescriptor)
  /// All of them or none. With `cascade` whatever needs them goes, too; without, that stands in the way (2BP01).
  case dropObjects([TableID], cascade: Bool)
  /// Names the node that should lead a tablet, as long as the tablet's rule does not prefer others.
  case preferLeader(of: TabletID, NodeID)
  case splitTablet(TabletID, TabletSplit)
  case mergeTablets(TabletMerge)
  /// Sets the position of a sequence, on all nodes.
  case restartSequence(TableID, SequencePosition)
  /// Raises the `mark` of a sequence to at least a value. It waits for no transaction, and none can undo it.
  case raiseMark(of: TableID, to: Int64)
  /// Whether replicas and leaders move for balance.
  case balance(isOn: Bool)
  /// Raises the cluster version.
  case upgrade(to: UInt32)
  /// What ANALYZE found in a table's rows. It changes nothing for statements that run.
  case describe(TableID, TableStatistics)
  /// Gives objects other owners and grants. They keep their versions, so no transaction that uses them is disturbed.
  case setAccess([TableID: ObjectAccess])
  /// Takes in objects from elsewhere, all of them or none. They keep their ids unless one of these was drawn here.
  case adopt(Adoption)
  case standby(StandbyChange)
  /// Has the nodes open tablets that have awaited their links: most replicas of each are made.
  case openLinked([TabletID])
  /// Sets a note, or with nil removes it.
  case note(BackupNote, [UInt8]?)
  /// Makes, changes or drops a replication slot. Refused (`SQLError.staleSlot`) unless the catalog has it as `from` says.
  case slot(from: ReplicationSlot?, to: ReplicationSlot?)
  /// A change that a statement made from a version of the catalog. Refused (`SQLError.staleChange`) where an object that it
  /// depends on has changed since.
  case made(CatalogChange, from: UInt64)

  /// The change itself, whatever it was made from.
  package var unwrapped: CatalogChange { if case .made(let change, _) = self { change.unwrapped } else { self } }

  /// The table that others may be writing to when this comes, if it is one.
  package var changedTable: TableID? {
    switch self {
    case .freeze(let table, _, _), .replaceStorage(let table, _, _), .moveStorage(let table, _, _),
      .createIndex(_, let table, _), .alterTable(let table, _), .restartSequence(let table, _):
      table
    case .redefine(let table): table.id
    case .made(let change, _): change.changedTable
    case .truncate(let tables, _), .dropObjects(let tables, _): tables.first
    case .standby: nil
    case .createTable, .dropTables, .createObject, .tablespace, .node, .joinNode, .removeNode, .describe,
      .setAccess, .preferLeader, .splitTablet, .mergeTablets, .balance, .upgrade, .spendToken, .endReadLeases, .adopt,
      .openLinked, .raiseMark,
      .note, .slot, .inheritIDs, .transferStorage:
      nil
    }
  }
}

/// The two steps of cutting a tablet in two, as the catalog sees it. In between, the tablet's own log does it.
package enum TabletSplit: Hashable, Sendable {
  /// A new tablet is to get what is at or behind a key. Without one the tablet's leader finds the best, and says it in the same way.
  /// - Parameter isAutomatic: the cluster has decided on it, and may undo it by a merge.
  case plan(key: [UInt8], isAutomatic: Bool = false)
  /// The leader has found none.
  case giveUp(child: TabletID)
  /// Too few replicas have made one of this new tablet, and no more will: they are to make another one.
  case renew(child: TabletID)
  /// It is there: these replicas of the old tablet have made a replica each, of the same number.
  case finish(child: TabletID, replicas: [UInt64])
}

/// The steps of merging two tablets, as the catalog sees it.
package enum TabletMerge: Hashable, Sendable {
  /// A new tablet is to take over all that two neighbours have. Refused (55000) where they do not belong together.
  case plan(TabletID, TabletID)
  /// The new tablet has it all.
  case finish(TabletID)
  /// The new tablet is not to be: the two go on.
  case giveUp(TabletID)
}

/// A table to be made; ids, tablets and replicas are chosen by the placement service.
package struct NewTable: Sendable {
  package var name: TableName
  package var columns: [ColumnDescriptor]
  package var primaryKey: PrimaryKey
  package var checks: [CheckConstraint]
  /// Those that belong to its columns.
  package var sequences: [NewSequence]
  package var sharding: Sharding
  /// Ready from the start, as there are no rows yet.
  package var indexes: [NewIndex]
  package var foreignKeys: [NewForeignKey]
  package var tablespace: TableID
  package var comments: [ObjectPart: String] = [:]
  package var partitioning: Partitioning?
  package var access = ObjectAccess.standard
  /// Of each of `sequences`.
  package var sequenceAccess = ObjectAccess.standard

  package enum Sharding: Sendable {
    /// As many tablets as suit the cluster (`nil`), or this many; hash-sharded tables only.
    case hash(tabletCount: Int?)
    /// Split at these keys (encoded document keys without the table id), sorted, each once; none means one tablet.
    case range(splits: [[UInt8]])
    /// The bounds of that relation's tablets, and their nodes where the rule allows these.
    /// Where that relation lies in the tablets of a colocation group, these very tablets.
    case like(TableID)
    /// As `hash`, in the tablets of a new colocation group; for an index, in those of its table.
    case group(tabletCount: Int?)
  }

  package init(
    name: TableName, columns: [ColumnDescriptor], primaryKey: PrimaryKey, checks: [CheckConstraint],
    sequences: [NewSequence], sharding: Sharding, indexes: [NewIndex] = [], foreignKeys: [NewForeignKey] = [],
    tablespace: TableID = TablespaceDescriptor.clusterID
  ) {
    self.tablespace = tablespace
    self.indexes = indexes
    self.foreignKeys = foreignKeys
    self.name = name
    self.columns = columns
    self.primaryKey = primaryKey
    self.checks = checks
    self.sequences = sequences
    self.sharding = sharding
  }
}

/// A sequence to be made for a column, whose default then names it.
package struct NewSequence: Sendable {
  package var name: String
  /// `ColumnDescriptor.id`.
  package var column: UInt16
  package var sequence: SequenceDescriptor

  package init(name: String, column: UInt16, sequence: SequenceDescriptor) {
    self.name = name
    self.column = column
    self.sequence = sequence
  }

  /// As an object, in the schema of its table.
  package func descriptor(_ id: TableID, of table: TableID, schema: String, isIdentity: Bool) -> TableDescriptor {
    var made = TableDescriptor(
      .sequence(owner: SequenceOwner(table: table, column: column, isIdentity: isIdentity)), id: id, schema: schema,
      name: name)
    made.sequences = [sequence]
    return made
  }
}

extension SQLError {
  /// Nothing was changed. The statement has to read the catalog again.
  package static var staleChange: SQLError {
    SQLError(.serializationFailure, "another statement has changed an object that this one depends on").with(
      .staleChange)
  }

  package var isStaleChange: Bool { cause == .staleChange }

  package static func cannotTruncate(_ table: String, referencedBy user: String) -> SQLError {
    SQLError(
      .featureNotSupported, "cannot truncate a table referenced in a foreign key constraint",
      detail: "Table \"\(user)\" references \"\(table)\".",
      hint: "Truncate table \"\(user)\" at the same time, or use TRUNCATE ... CASCADE.")
  }

  /// A write came to a table that is frozen for a rewrite.
  package static func beingRewritten(_ table: String) -> SQLError {
    SQLError(
      "55006", "table \"\(table)\" cannot be written to because it is being rewritten",
      hint: "Try again when the ALTER TABLE has ended. If it was interrupted, run it again.")
  }
}

extension CatalogChange {
  /// Raises a table's version and changes nothing else. It fails where the table has changed meanwhile.
  package static func nextVersion(of table: TableDescriptor) -> CatalogChange {
    .freeze(table.id, expectedVersion: table.version, isFrozen: table.isFrozen)
  }
}

package enum CatalogChangeResult: Sendable {
  /// `ifNotExists`/`ifExists` had nothing to do for these names.
  case done(skipped: [TableName])
}
