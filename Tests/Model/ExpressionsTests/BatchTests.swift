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
      let rows = (0..<Int.random(in: 1...12, using: &generator.random)).map { _ in generator.row() }
      let alone = rows.map { row in outcome { () throws(SQLError) in try expression.evaluate(row: row, context) } }
      let together: [String]
      do {
        let column = try BatchExpression(expression).evaluate(batch(of: rows), context)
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
