import Executor
import Expressions
import Testing
import Values

@Suite("The sample of ANALYZE")
struct TableSampleTests {
  @Test("of many tablets with wide rows stays small, and stands for all rows")
  func wideRows() throws {
    let body = Datum.text(String(repeating: "x", count: 20_000))
    let projection = [Expression.column(0, SQLType(.int8)), .column(1, SQLType(.text))]
    var sample = TableSample()
    for tablet in 0..<20 {
      var runner = try PipelineRunner(
        RowPipeline(filter: nil, output: .sample(projection: projection, size: 10_000)),
        EvaluationContext(statementTime: 0, transactionTime: 0))
      for number in 0..<3_000 where !runner.skipsRow() {
        _ = try runner.push([.int8(Int64(tablet * 3_000 + number)), body])
      }
      #expect(runner.memoryEstimate <= 8 << 20)
      sample.add(runner.finish())
    }
    let (rows, rowCount) = sample.even()
    #expect(rowCount == 60_000)
    #expect((500...1_700).contains(rows.count))
    let numbers: [Int64] = rows.compactMap { if case .int8(let number) = $0[0] { number } else { nil } }
    let halves = [numbers.count { $0 % 2 == 0 }, numbers.count { $0 < 30_000 }, numbers.count { $0 % 3_000 < 1_500 }]
    #expect(halves.allSatisfy { (0.42...0.58).contains(Double($0) / Double(rows.count)) }, "\(halves) of \(rows.count)")
  }
}
