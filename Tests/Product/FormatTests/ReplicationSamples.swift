import Catalog
import Keys
import Schema

/// What needs `ClusterVersion.changes`.
extension Sample {
  static var slot: ReplicationSlot {
    var slot = ReplicationSlot(
      name: "s", plugin: "pgoutput", database: TableID(71), isTemporary: true, confirmed: StreamPosition(4_096))
    var progress = ReplicationSlot.Progress()
    (progress.sent, progress.written, progress.applied) = (StreamPosition(3), StreamPosition(2), StreamPosition(1))
    (slot.owner, slot.progress, slot.loss) = (.init(processID: 7, start: 8), progress, "it was late")
    return slot
  }

  static func replicationRecords() -> [(String, CatalogRecord)] {
    func record(_ definition: Auxiliary.Definition) -> CatalogRecord {
      .table(
        TableDescriptor(
          .auxiliary(Auxiliary(name: "own", definition, needs: [])), id: TableID(16_500), schema: "pg_catalog",
          name: "o"))
    }
    var publication = PublicationDescriptor(hasAllTables: false)
    (publication.actions, publication.isViaRoot) = ([.insert, .delete], true)
    var member = PublicationMember(of: TableID(16_501), TableID(16_502))
    (member.columns, member.filter, member.filterColumns) = (["a", "b"], "(a > 1)", ["a"])
    var subscription = SubscriptionDescriptor(connection: "host=a", publications: ["p", "q"], slot: "s")
    (subscription.isBinary, subscription.skipped, subscription.revision) = (true, StreamPosition(4_096), 3)
    (subscription.tables, subscription.lastTableNumber) = ([.init(TableID(16_502), number: 2, isCopied: true)], 2)
    return [
      ("subscription", record(.subscription(subscription))),
      ("publication", record(.publication(publication))),
      ("member of a publication", record(.publicationMember(member))),
      ("replication slot", .slot(slot)),
      ("timeline", .note(.timeline, Timeline([HybridTime(rawValue: 5)...HybridTime(rawValue: 9)]).encoded)),
    ]
  }
}
