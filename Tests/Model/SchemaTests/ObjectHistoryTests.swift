import Keys
import Schema
import Testing

@Suite("The history of definitions")
struct ObjectHistoryTests {
  @Test("gives an earlier definition or none, and never a later one")
  func limit() {
    var table = Make.table([.int4], id: 7)
    var revisions = Revisions()
    let last: UInt32 = 30_000
    for version in 1...last {
      let former = table
      let time = HybridTime(microseconds: UInt64(version))
      table.version = version
      revisions.note(.init(version: UInt64(version), time: time), of: table.id, isRemoval: false)
      revisions.history.note(from: former, to: table, at: time, version: UInt64(version))
      revisions.history.trim(for: [:])
    }
    let catalog = CatalogSnapshot(version: 1, tables: [table.id: table], tablets: [:], nodes: [:], revisions: revisions)
    for (time, isKept) in [(last, true), (last - 5_000, true), (1, false)] {
      let past = PastCatalog(catalog, at: HybridTime(microseconds: UInt64(time)))
      #expect(past.catalog.tables[table.id]?.version == (isKept ? time : nil))
    }
  }

  @Test("opens no earlier rows to a new owner where it does not reach back", arguments: [true, false])
  func newOwner(isKept: Bool) {
    let role = TableDescriptor(.role(RoleDescriptor()), id: TableID(20_000), name: "heir")
    let former = Make.table([.int4])
    var table = former
    table.access = ObjectAccess(owner: role.id)
    let transfer = HybridTime(microseconds: 10)
    var revisions = Revisions()
    revisions.note(.init(version: 1, time: transfer), of: table.id, isRemoval: false)
    revisions.history = ObjectHistory(start: isKept ? .zero : transfer)
    revisions.history.note(from: former, to: table, at: transfer, version: 1)
    let catalog = CatalogSnapshot(
      version: 1, tables: ObjectTable([role, table]), tablets: [:], nodes: [:], revisions: revisions)
    func reads(_ reader: RoleID, asOf microseconds: UInt64) -> Bool {
      let view = catalog.reading(catalog, asOf: HybridTime(microseconds: microseconds))
      return Rights(reader, in: view, database: DatabaseDescriptor.ownName).has(.select, on: table)
    }
    #expect(!reads(role.id, asOf: 9))
    #expect(reads(role.id, asOf: 10))
    #expect(reads(.superuser, asOf: 9))
  }

  @Test("opens no earlier rows to a parent's owner where it does not know when the child has joined")
  func newChild() {
    let role = TableDescriptor(.role(RoleDescriptor()), id: TableID(20_000), name: "heir")
    var parent = Make.table([.int4], id: 7)
    parent.access = ObjectAccess(owner: role.id)
    var child = Make.table([.int4], id: 8)
    child.name = "child"
    child.traits.parents = [parent.id]
    let joined = HybridTime(microseconds: 10)
    var revisions = Revisions()
    revisions.note(.init(version: 1, time: joined), of: child.id, isRemoval: false)
    revisions.history = ObjectHistory(start: joined)
    let catalog = CatalogSnapshot(
      version: 1, tables: ObjectTable([role, parent, child]), tablets: [:], nodes: [:], revisions: revisions)
    let answers = [9, 10].map { (microseconds: UInt64) in
      let view = catalog.reading(catalog, asOf: HybridTime(microseconds: microseconds))
      return Rights(role.id, in: view, database: DatabaseDescriptor.ownName).has(.select, on: parent)
    }
    #expect(answers == [false, true])
  }
}
