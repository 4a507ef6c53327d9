import Batches
import Coding
import Expressions
import TestSupport
import Testing
import Values

@Suite("Expressions over batches")
struct BatchTests {
  private let context = TranscriptTests.context

  private func batch(of rows: [Row]) -> Batch {
    var builder = BatchBuilder(types: generatedColumns.map(\.kind), places: Array(generatedColumns.indices))
    for row in rows { builder.append(row, at: Array(generatedColumns.indices)) }
    return builder.finish()
  }

  @Test("They give what each row gives, or fail where a row fails", arguments: Seed.numbers(15))
  func expressions(seed: UInt64) {
    var generator = Generator(seed: seed)
    for round in 0..<40 {
      let expression = generator.expression(depth: 3)
      let few = (0..<Int.random(in: 1...12, using: &generator.random)).map { _ in generator.row() }
      // Many rows of few values, whose texts have codes.
      let picks = (0..<(round.isMultiple(of: 2) ? 0 : 80)).map { _ in
        Int32.random(in: 0..<Int32(few.count), using: &generator.random)
      }
      let (rows, given) = picks.isEmpty ? (few, batch(of: few)) : (few.taking(picks), batch(of: few).taking(picks))
      let alone = rows.map { row in outcome { () throws(SQLError) in try expression.evaluate(row: row, context) } }
      let together: [String]
      do {
        let column = try BatchExpression(expression).evaluate(given, context)
        together = rows.indices.map { "\(column.datum($0, as: expression.type.kind))" }
      } catch {
        together = ["!! \(error.state.code) \(error.message)"]
      }
      let errors = alone.filter { $0.hasPrefix("!!") }
      #expect(
        errors.isEmpty ? together == alone : together.count == 1 && errors.contains(together[0]),
        "SEED=\(seed) round \(round): \(expression) over \(rows)")
    }
  }

  @Test("They are the same on another node, and damaged ones are refused", arguments: UInt64(1)...20)
  func coding(seed: UInt64) throws {
    var generator = Generator(seed: seed)
    let rows = (0..<Int.random(in: 0...130, using: &generator.random)).map { _ in generator.row() }
    var batch = batch(of: rows)
    batch.columns[Int.random(in: generatedColumns.indices, using: &generator.random)] = nil
    var writer = ByteWriter()
    writer.write(batch)
    var reader = ByteReader(writer.bytes)
    let read = try reader.readBatch()
    let types = generatedColumns.map(\.kind)
    #expect(reader.isAtEnd && "\(read.rows(types: types))" == "\(batch.rows(types: types))", "SEED=\(seed)")
    for _ in 0..<200 {
      var bytes = writer.bytes
      let place = Int.random(in: bytes.indices, using: &generator.random)
      if Bool.random(using: &generator.random) {
        bytes.removeLast(bytes.count - place)
      } else {
        bytes[place] = .random(in: 0...255, using: &generator.random)
      }
      var reader = ByteReader(bytes)
      _ = try? reader.readBatch().rows(types: types)
    }
  }

  @Test("Integers are numbered alike whether they lie close together or far apart", arguments: Seed.numbers(10))
  func integerKeys(seed: UInt64) {
    var random = Seeded(seed)
    var (index, known) = (KeyIndex(types: [.int8], nulls: .isValue), [Int64: Int32]())
    var middle: Int64 = random.pick([0, .min, .max])
    for _ in 0..<30 {
      middle &+= random.pick([0, 0, 90, -90, 700, -700, 1 << 62])
      let values = (0..<random.pick([1, 100, 5_000])).map { _ in middle &+ Int64.random(in: -99...99, using: &random) }
      let column = Column.integers(values, Nulls())
      #expect(index.numbers(of: [column], rowCount: values.count) == values.map { known[$0] ?? -1 }, "SEED=\(seed)")
      for value in values where known[value] == nil { known[value] = Int32(known.count) }
      #expect(index.insert([column], rowCount: values.count) == values.map { known[$0] ?? -1 }, "SEED=\(seed)")
    }
  }

  @Test("A set of integers has its values and no others")
  func integerSet() throws {
    for least: Int64 in [.min, -3, Int64.max - 20] {
      let members: [Int64] = [least, least + 8, least + 20]
      let set = try #require(IntegerSet([members.reversed(), []]))
      let all: [Int64] = (Int64(-30)...30).map { least &+ $0 }
      let expected: [Int64] = all.map { members.contains($0) ? 1 : 0 }
      #expect(set.count == 3)
      #expect(set.members(all) == expected)
      let test = CompiledExpression(set.test(.column(0, .int8)))
      let found = try all.filter { try test.isTrue([.int8($0)], context) }
      #expect(found == members)
    }
    #expect(IntegerSet([[0, 1 << 40]]) == nil && IntegerSet([[.min, .max]]) == nil)
  }

  @Test(
    "Aggregates over columns give what they give over rows, whole and as partial groups", arguments: Seed.numbers(15))
  func aggregates(seed: UInt64) throws {
    var generator = Generator(seed: seed)
    let columns = generatedColumns.enumerated().map { Expression.column($0.offset, $0.element) }
    for _ in 0..<40 {
      let (argument, name) = (
        generator.random.pick(columns), generator.random.pick(["count", "sum", "avg", "min", "max", "variance"])
      )
      guard let resolved = try? FunctionCatalog.resolveAggregate(name, [argument.type]),
        name == "count" || resolved.argumentTypes[0].kind == argument.type.kind
      else { continue }
      let calls = [
        AggregateCall(
          function: resolved.aggregate, arguments: [argument], isDistinct: generator.random.pick([true, false, false]),
          filter: generator.random.pick([nil, columns[4]]), type: resolved.resultType)
      ]
      let keys = generator.random.pick([[], [columns[2]], [columns[3], columns[6]]])
      let parts = (0..<4).map { _ in (0..<generator.random.pick([1, 2, 30])).map { _ in generator.row() } }
      func result(_ compute: () throws -> [Row]) -> String { (try? "\(compute())") ?? "an error" }
      func grouped() throws -> HashGrouping {
        var grouping = try HashGrouping(by: keys, aggregates: calls, context)
        for rows in parts { try grouping.add(batch(of: rows)) }
        return grouping
      }
      let expected = result {
        var table = try GroupTable(by: keys, aggregates: calls)
        for row in parts.joined() { try table.add(row, context) }
        return try table.takeResults()
      }
      let merged = result {
        var merger = try GroupMerger(by: keys, aggregates: calls)
        for row in try grouped().partialRows() { try merger.merge(row) }
        return try merger.finish()
      }
      #expect(result { try grouped().rows() } == expected && merged == expected, "SEED=\(seed) \(name) of \(argument)")
    }
  }

  @Test("Keys are numbered as their values are equal", arguments: Seed.numbers(10))
  func keys(seed: UInt64) {
    var generator = Generator(seed: seed)
    let places = (0..<generator.random.pick([1, 2, 3])).map { _ in
      Int.random(in: generatedColumns.indices, using: &generator.random)
    }
    let types = places.map { generatedColumns[$0].kind }
    for nulls in [KeyIndex.NullRule.isValue, .matchesNothing] {
      var index = KeyIndex(types: types, nulls: nulls)
      var known: [GroupKey: Int32] = [:]
      for _ in 0..<30 {
        let rows = (0..<100).map { _ in generator.row() }
        let isGrowing = generator.random.pick([true, false])
        let batch = batch(of: rows)
        let columns = places.compactMap { batch.columns[$0] }
        let numbers =
          isGrowing ? index.insert(columns, rowCount: rows.count) : index.numbers(of: columns, rowCount: rows.count)
        let expected = rows.map { row -> Int32 in
          let key = GroupKey(places.map { row[$0].groupable(as: generatedColumns[$0].kind) })
          if nulls == .matchesNothing, key.values.contains(where: \.isNull) { return -1 }
          if isGrowing, known[key] == nil { known[key] = Int32(known.count) }
          return known[key] ?? -1
        }
        #expect(numbers == expected, "SEED=\(seed) \(types)")
      }
    }
  }
}
