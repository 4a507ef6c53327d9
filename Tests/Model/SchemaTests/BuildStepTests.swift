import Keys
import Schema
import Testing

@Suite("The writers that an index build spares")
struct BuildStepTests {
  private var table = Make.everything
  private var revisions = Revisions()

  /// - Returns: by how many versions a writer may be behind afterwards.
  private mutating func change(_ edit: (inout TableDescriptor) -> Void) -> UInt32 {
    let old = table
    edit(&table)
    table.version += 1
    revisions.note(.init(version: 1, time: .zero), of: table.id, from: old, to: table, committed: .zero)
    let catalog = CatalogSnapshot(
      version: 1, tables: [table.id: table], tablets: [:], nodes: [:], revisions: revisions)
    return table.version - catalog.oldestWritableVersion(of: table)
  }

  private mutating func begin(_ relation: UInt32) -> UInt32 {
    var index = table.indexes[0]
    index.relation = TableID(relation)
    index.state = .deleteOnly
    index.readableFrom = .zero
    return change { $0.indexes.insert(index, at: 0) }
  }

  @Test("are at most one step behind in each index, and miss no other change")
  mutating func steps() {
    let behind = [
      begin(90_001), change { $0.indexes[0].state = .writeOnly }, begin(90_002),
      change { $0.indexes[1].readableFrom = HybridTime(rawValue: 1) },
      // As for the parent of a new foreign key.
      change { _ in },
      change { $0.indexes[1].state = .ready },
      change { table in
        table.indexes[0].state = .writeOnly
        table.checks = []
      },
    ]
    #expect(behind == [1, 1, 2, 2, 0, 1, 0])
  }
}
