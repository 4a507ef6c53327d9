import Keys
import Schema
import Testing

@Suite("How many voters know of a commit at least")
struct FewestVotersTests {
  @Test("A replica that is still copying is none of them")
  func joining() {
    let replicas = (1...4).map { ReplicaDescriptor(number: UInt64($0), on: NodeID(UInt32($0)), isJoining: $0 == 4) }
    let tablet = TabletDescriptor(
      id: TabletID(1000), table: nil, lower: KeyRange.everything.lower, upper: KeyRange.everything.upper,
      replicas: replicas)
    let catalog = CatalogSnapshot(version: 1, tables: [:], tablets: [tablet.id: tablet], nodes: [:])
    #expect(catalog.fewestVoters == 3)
  }
}
