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
    }
    let catalog = CatalogSnapshot(version: 1, tables: [table.id: table], tablets: [:], nodes: [:], revisions: revisions)
    for (time, isKept) in [(last, true), (last - 5_000, true), (1, false)] {
      let past = PastCatalog(catalog, at: HybridTime(microseconds: UInt64(time)))
      #expect(past.isComplete == isKept)
      #expect(past.catalog.tables[table.id]?.version == (isKept ? time : nil))
    }
  }
}
