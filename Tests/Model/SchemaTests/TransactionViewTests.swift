import Keys
import Schema
import TestSupport
import Testing

@Suite("A transaction's view of the catalog")
struct TransactionViewTests {
  @Test("is the same whether it follows from an earlier view or not", arguments: Seed.sample(4))
  func followsChanges(seed: Seed) {
    var random = seed
    let views = TransactionViews()
    let owners = (1...2).map { TransactionID(start: HybridTime(rawValue: $0), client: 1, gateway: NodeID(1)) }
    var (tables, pending): (ObjectTable, [TableID: PendingTable]) = ([:], [:])
    for round in 0..<500 {
      let id = TableID(UInt32.random(in: 1...12, using: &random))
      var object: TableDescriptor? = Make.table([.int4], id: id.rawValue)
      object?.name = "t\(round)"
      if Int.random(in: 0..<4, using: &random) == 0 { object = nil }
      switch Int.random(in: 0..<4, using: &random) {
      case 0: tables[id] = object
      case 1: pending[id] = nil
      case let choice:
        pending[id] = PendingTable(
          owner: owners[choice - 2], states: [.init(statement: 1, table: object)], lastVersion: 1)
      }
      guard Bool.random(using: &random), let owner = owners.randomElement(using: &random) else { continue }
      let view = CatalogSnapshot(version: 1, tables: tables, tablets: [:], nodes: [:], pending: pending, views: views)
        .view(of: owner)
      for id in (1...12).map({ TableID($0) }) {
        let expected = pending[id]?.owner == owner ? pending[id]?.newest : tables[id]
        #expect(view.tables[id]?.name == expected?.name, "\(seed)")
      }
    }
  }
}
