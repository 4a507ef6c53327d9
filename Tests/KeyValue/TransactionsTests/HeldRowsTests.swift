import Runtime
import Testing
import Transactions
import Values

struct HeldRowsTests {
  @Test func millionsOfRowsTakeTheNodesMemory() throws {
    let budget = MemoryBudget(of: "the node", bytesMax: 400 << 20)
    do {
      let rows = HeldRows(in: budget)
      try rows.hold(count: 3_000_000, bytes: 300 << 20, for: "rows")
      let error = #expect(throws: SQLError.self) {
        try HeldRows(in: budget).hold(count: 2_000_000, bytes: 200 << 20, for: "rows")
      }
      #expect(error?.state == .outOfMemory)
      withExtendedLifetime(rows) {}
    }
    #expect(budget.takenBytes == 0)
  }

  @Test func aSmallNodeHoldsHalfAMillionRows() {
    let rows = HeldRows(in: MemoryBudget(of: "the node", bytesMax: 1 << 20))
    #expect(throws: Never.self) { try rows.hold(count: 500_000, bytes: 100 << 20, for: "rows") }
    #expect(throws: SQLError.self) { try rows.hold(count: 500_001, bytes: 100 << 20, for: "rows") }
  }
}
