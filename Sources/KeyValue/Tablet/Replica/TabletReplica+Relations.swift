import Keys
import MVCC
import Schema
import Storage

/// A tablet holds documents of any number of relations. Each has a codec, bounds and a required version of its own, so that
/// a change of one does not touch the others.
extension TabletReplica {
  /// A version of a relation, ready for requests.
  final class HeldRelation: Sendable {
    let codec: RowCodec
    let evaluator: any RelationEvaluator
    /// The relation's keys that this tablet has, in order. They are several ranges where partitions have storages or
    /// tablets of their own.
    let bounds: [KeyRange]
    /// The catalog that says so: a part of the relation may get a tablet of its own while its version stays.
    let catalogVersion: UInt64

    init(codec: RowCodec, evaluator: any RelationEvaluator, bounds: [KeyRange], catalogVersion: UInt64) {
      self.codec = codec
      self.evaluator = evaluator
      self.bounds = bounds
      self.catalogVersion = catalogVersion
    }
  }

  /// What this tablet has of a relation; nil where other tablets have its rows.
  func held(_ table: TableDescriptor) -> HeldRelation? {
    let catalog = environment.catalog.current
    let known = relations[table.id].flatMap { $0.codec.table.version == table.version ? $0 : nil }
    if let known, known.catalogVersion == catalog.version { return known }
    let bounds = catalog.ranges(of: table, in: id)
    guard !bounds.isEmpty else { return nil }
    // Those in use are there again soon.
    if relations.count >= Self.relationsMax { relations.removeAll() }
    let held = HeldRelation(
      codec: known?.codec ?? RowCodec(table: table),
      evaluator: known?.evaluator ?? environment.evaluator.prepare(table), bounds: bounds,
      catalogVersion: catalog.version)
    relations[table.id] = held
    return held
  }

  private static var relationsMax: Int { 1_000 }

  /// What a request is told for a relation of which nothing is held here.
  func answerToUnheld<Value>(_ table: TableDescriptor) -> TabletAnswer<Value> {
    hasGivenAway(table.allKeys) ? answerToGivenAway() : .unknownTablet
  }

  /// What a request is told that names a version of a relation which this node's catalog has not.
  func mismatch<Value>(_ relation: TableID) -> TabletAnswer<Value> {
    let catalog = environment.catalog.current
    // This node may not have heard of it yet. What it could know and does not is gone.
    if relation.rawValue > catalog.drawn.table { return .notReady }
    return .schemaMismatch(version: catalog.tables[relation]?.version ?? 0)
  }

  /// The relation of a document, as messages name it.
  func name(ofRelationWith key: [UInt8]?) -> String {
    key.flatMap { environment.catalog.current.relation(of: $0)?.name } ?? "a table that was dropped"
  }

  /// Whether the rows that a transaction has written here have a place. Those of a relation that was dropped or emptied since
  /// go with it, as if the transaction had come first; whoever empties it waits for that, and then raises a fence.
  func keepsRows(of transaction: OpenTransaction) -> Bool {
    let catalog = environment.catalog.current
    return (catalog.tablets[id] ?? descriptor).table != nil
      || transaction.written.allSatisfy { storage, written in catalog.keeps(storage, of: written.relation) }
  }
}

/// What a transaction has written of one relation.
struct RelationWrites {
  var relation: TableID
  /// The oldest version that something was written under.
  var oldestVersion: UInt32
  /// The first statement that wrote.
  var since: UInt32
}
