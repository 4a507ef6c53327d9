import Keys
import Schema
import Tablet
import Testing

@Suite("The history that readers need")
struct NeededHistoryTests {
  @Test("keeps a dropped table rather than any number of later temporary ones")
  func temporaryTablesGoFirst() {
    var retired: [StorageID: RetiredRelation] = [:]
    for number in UInt32(1)...6 {
      let relation = TableDescriptor(.schema, schema: number <= 2 ? "public" : TemporarySchema.name(of: 7), name: "t")
      retired[StorageID(table: number)] = RetiredRelation(relation, until: HybridTime(microseconds: UInt64(number)))
    }
    let history = NeededHistory(windowStart: HybridTime(microseconds: 2), holds: [])
    #expect(history.needless(of: retired, keeping: 2).map(\.table) == [1, 3, 4, 5])
  }
}
