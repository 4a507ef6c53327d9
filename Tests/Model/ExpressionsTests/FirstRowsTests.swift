import Batches
import Expressions
import TestSupport
import Testing
import Values

@Suite("The first rows of an order")
struct FirstRowsTests {
  private func value(_ type: SQLType, spread: Int64, hasOddOnes: Bool, using random: inout Seed) -> Datum {
    let number = Int64.random(in: -spread...spread, using: &random)
    let odd = hasOddOnes ? Int.random(in: 0..<150, using: &random) : .max
    if odd == 0 { return .null }
    return switch type.kind {
    case .int8: .int8(number)
    case .float8: .float8(odd < 5 ? [.nan, -0.0, .infinity, -.infinity][odd - 1] : Double(number) / 4)
    case .numeric: .numeric(Numeric(coefficient: number, scale: odd == 1 ? 1 : 2))
    default: .text(String(number))
    }
  }

  @Test("are those of a stable sort", arguments: Seed.numbers(5), [SQLType.int8, .float8, .numeric, .text])
  func asSorted(seed: UInt64, type: SQLType) {
    var random = Seed(seed)
    for (limit, spread) in [(1, 1_000), (7, 2), (7, 1_000), (40, 20), (40, 1_000), (1_000, 20)] as [(Int, Int64)] {
      let keys = [SortKey(column: 0, descending: .random(using: &random), nullsFirst: .random(using: &random))]
      let hasOddOnes = Bool.random(using: &random)
      let rows = (0..<400).map { [value(type, spread: spread, hasOddOnes: hasOddOnes, using: &random), .int4($0)] }
      var first = FirstRows(limit, by: keys, types: [type, .int4])
      var builder = BatchBuilder(types: [type.kind, .int4], places: [0, 1])
      for row in rows {
        builder.append(row, at: [0, 1])
        if Int.random(in: 0..<30, using: &random) == 0 { first.insert(builder.finish()) }
      }
      first.insert(builder.finish())
      let sorter = RowSorter(keys: keys, types: [type, .int4])
      let expected = rows.sorted { sorter.compare($0, $1) < 0 }.prefix(limit)
      let found = first.takeSorted()
      #expect(found.map { $0[1].asInteger } == expected.map { $0[1].asInteger }, "SEED=\(seed), limit \(limit)")
    }
  }
}
