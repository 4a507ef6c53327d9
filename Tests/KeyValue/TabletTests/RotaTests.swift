import Keys
import Tablet
import Testing

@Suite("The turns of resting replicas")
struct RotaTests {
  /// Those of the second of four loops.
  private let tablets = (0..<1_024).map { TabletID(4 * $0 + 1) }

  @Test("reach each replica once in a round, and all of them after a change of the catalog")
  func turns() {
    var rota = Rota(loopCount: 4)
    var tended: [TabletID] = []
    for _ in 0..<16 {
      rota.advance(replicaCount: tablets.count, catalogVersion: 0)
      #expect(tablets.count(where: rota.includes) == 64)
      tended += tablets.filter(rota.includes)
    }
    #expect(tended.sorted() == tablets)
    rota.advance(replicaCount: tablets.count, catalogVersion: 1)
    #expect(tablets.allSatisfy(rota.includes))
  }
}
