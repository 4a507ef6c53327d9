import Catalog
import Keys
import MVCC
import Schema

/// Publications, subscriptions and slots.
extension Sample {
  /// The records of the steps of writes.
  static func steps() throws -> [Sample] {
    var step = RowStep(transaction: 0x1234, number: 2)
    step.place = 3
    step.newKey = [4, 5]
    step.isArrival = true
    func write(_ step: RowStep, _ row: [UInt8]) -> DocumentWrite {
      var write = DocumentWrite(documentKey: [1], packedRow: row.isEmpty ? nil : row)
      write.steps = step.record
      return write
    }
    return [
      try Sample(
        "write with a step", [write(step, [7])], write: { $0.write($1) }, read: { try $0.readDocumentWrites() }),
      Sample("replaced steps", bytes: write(step, [7]).replacedSteps + write(step, []).replacedSteps) {
        try RowStep.all(in: $0, own: []).flatMap { write($0.step, Array($0.row)).replacedSteps }
      },
    ]
  }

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
