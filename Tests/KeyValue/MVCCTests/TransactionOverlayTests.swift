import Expressions
import Keys
import MVCC
import Operations
import Pushdown
import Schema
import Storage
import TestSupport
import Testing
import Values

@Suite("What a transaction has written")
struct TransactionOverlayTests {
  private static func write(_ key: UInt8, _ size: UInt8?) -> DocumentWrite {
    DocumentWrite(documentKey: [key], packedRow: size.map { [UInt8](repeating: key, count: Int($0)) })
  }

  @Test("goes back to every statement before", arguments: Seed.sample(100))
  func undo(seed: Seed) {
    var random = seed
    var overlay = TransactionOverlay()
    /// The writes after each statement, by number.
    var states: [(statement: UInt32, writes: [[UInt8]: DocumentWrite])] = [(0, [:])]
    for _ in 0..<60 {
      let last = states[states.count - 1]
      if Int.random(in: 0..<4, using: &random) == 0 {
        let back = Int.random(in: 0..<states.count, using: &random)
        // A number between two statements goes back to the first of them.
        let next = back + 1 < states.count ? states[back + 1].statement : states[back].statement + 1
        overlay.rollBack(to: UInt32.random(in: states[back].statement..<next, using: &random))
        states.removeLast(states.count - 1 - back)
      } else {
        let statement = last.statement + UInt32.random(in: 1...3, using: &random)
        var writes = last.writes
        // The calls of one statement.
        for _ in 0...Int.random(in: 0...2, using: &random) {
          let made = (0..<Int.random(in: 1...3, using: &random)).map { _ in
            Self.write(
              .random(in: 0..<8, using: &random),
              Bool.random(using: &random) ? .random(in: 0...20, using: &random) : nil)
          }
          overlay.put(made, statement: statement)
          for write in made { writes[write.documentKey] = write }
        }
        states.append((statement, writes))
      }
      let expected = states[states.count - 1].writes.values.sorted { KeyRange.isLess($0.documentKey, $1.documentKey) }
      #expect(overlay.writes() == expected, "\(seed)")
      #expect(overlay.byteCount == expected.reduce(0) { $0 + $1.byteCount }, "\(seed)")
      #expect(overlay.count == expected.count, "\(seed)")
    }
  }

  @Test("is found by key, whether it came in key order or not", arguments: Seed.sample(100))
  func lookUp(seed: Seed) {
    var random = seed
    var overlay = TransactionOverlay()
    var held: [(statement: UInt32, write: DocumentWrite)] = []
    func key(_ number: Int) -> [UInt8] { [0, 0, 0, 1, 0, 0, 0, UInt8(number % 2), UInt8(number)] }
    var highest = 0
    for statement in UInt32(3)...60 {
      switch Int.random(in: 0..<8, using: &random) {
      case 0:
        overlay.rollBack(to: statement - 3)
        held.removeAll { $0.statement > statement - 3 }
      case 1, 2:
        held.removeFirst(overlay.beginLeaving(bytesMax: .random(in: 0...60, using: &random)).count)
        overlay.finishLeaving()
      case let kind:
        let first = kind == 3 ? .random(in: 0...highest, using: &random) : highest
        let writes = (first..<first + 3).map { DocumentWrite(documentKey: key($0), packedRow: [UInt8(statement)]) }
        highest = max(highest, first + 3)
        overlay.put(writes, statement: statement)
        held += writes.map { (statement, $0) }
      }
      let expected = Dictionary(held.map { ($0.write.documentKey, $0.write) }) { $1 }
      // A look by key hashes the entries, so a copy answers.
      var copy = overlay
      #expect(copy.count == expected.count && copy.byteCount == 10 * expected.count, "\(seed)")
      #expect(copy.writes() == expected.values.sorted { KeyRange.isLess($0.documentKey, $1.documentKey) }, "\(seed)")
      #expect(Set((0...highest).map(key).filter { copy.contains($0) }) == Set(expected.keys), "\(seed)")
    }
  }

  @Test("counts against the limit of a scan that runs on an event loop")
  func limit() throws {
    let table = Make.table()
    var overlay = TransactionOverlay()
    overlay.put(
      try (Int32(0)..<20).map {
        DocumentWrite(documentKey: try table.documentKey(keyValues: [.int4($0)]), packedRow: nil)
      },
      statement: 1)
    let reader = RowReader(
      store: try Make.store(), codec: RowCodec(table: table), historyCutoff: .zero,
      overlay: overlay.view(of: [table.wholeRange]))
    let executor = ReadExecutor(reader: reader, bounds: [table.wholeRange], context: Make.context)
    let read = TableRead(
      table: table.id, schemaVersion: 1, selection: .ranges([table.wholeRange]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: [Make.a], limit: nil)), isOrdered: true)
    var limits = BatchLimits()
    #expect(try executor.execute(read, at: .max, limits: limits).rows.isEmpty)
    limits.versionsInAllMax = 10
    #expect(throws: MVCCError.self) { try executor.execute(read, at: .max, limits: limits) }
  }

  @Test("shows scans its rows between writes and rollbacks", arguments: Seed.sample(30))
  func scans(seed: Seed) throws {
    var random = seed
    let (table, store) = (Make.table(), try Make.store())
    let codec = RowCodec(table: table)
    func key(_ number: Int32) throws -> [UInt8] { try table.documentKey(keyValues: [.int4(number)]) }
    var overlay = TransactionOverlay()
    var written: [Int32] = []
    for _ in 0..<60 {
      if Int.random(in: 0..<10, using: &random) == 0 {
        written.removeLast(min(written.count, .random(in: 1...3, using: &random)))
        overlay.rollBack(to: UInt32(written.count))
      }
      let number = Int32.random(in: 0..<40, using: &random)
      var packed: [UInt8] = []
      try codec.encode(Make.row(number, "own", nil), into: &packed)
      written.append(number)
      overlay.put([DocumentWrite(documentKey: try key(number), packedRow: packed)], statement: UInt32(written.count))
      let low = Int32.random(in: 0..<40, using: &random)
      let range = KeyRange(lower: try key(low), upper: try key(low + 8))
      let reader = RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: overlay.view(of: [range]))
      let read = TableRead(
        table: table.id, schemaVersion: 1, selection: .ranges([range]),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: [Make.a], limit: nil)), isOrdered: true)
      let rows = try ReadExecutor(reader: reader, bounds: [table.wholeRange], context: Make.context)
        .execute(read, at: .max, limits: BatchLimits()).rows
      #expect(show(rows) == Set(written).filter((low..<low + 8).contains).sorted().map { "\($0)" }, "\(seed)")
    }
  }

  @Test("lies over what is stored, in scans and in looks at single rows", arguments: Seed.sample(50))
  func merge(seed: Seed) throws {
    var random = seed
    let table = Make.table()
    let codec = RowCodec(table: table)
    let store = try Make.store()
    var model: [Int32: String] = [:]
    let stored = (0..<20).filter { _ in Bool.random(using: &random) }.map { Int32($0) }
    for key in stored { model[key] = "stored" }
    if !stored.isEmpty { try store.commit(stored.map { Make.row($0, "stored", nil) }, of: table, at: 10) }
    var overlay = TransactionOverlay()
    for statement in 1...UInt32.random(in: 1...12, using: &random) {
      let key = Int32.random(in: 0..<20, using: &random)
      let text = Bool.random(using: &random) ? "own\(statement)" : nil
      var packed: [UInt8] = []
      try codec.encode(Make.row(key, text, nil), into: &packed)
      let write = DocumentWrite(
        documentKey: try table.documentKey(keyValues: [.int4(key)]), packedRow: text == nil ? nil : packed)
      overlay.put([write], statement: statement)
      model[key] = text
    }
    let reader = RowReader(
      store: store, codec: codec, historyCutoff: .zero, overlay: overlay.view(of: [table.wholeRange]))
    let time = HybridTime(microseconds: 20)
    for key in Int32(0)..<20 {
      let row = try reader.get(try table.documentKey(keyValues: [.int4(key)]), at: time)
      #expect(row.map { show([$0]) } == model[key].map { ["\(key) \($0) -"] }, "\(seed)")
    }
    let executor = ReadExecutor(reader: reader, bounds: [table.wholeRange], context: Make.context)
    let low = Int32.random(in: 0..<20, using: &random)
    let high = Int32.random(in: low...20, using: &random)
    let range = KeyRange(
      lower: try table.documentKey(keyValues: [.int4(low)]), upper: try table.documentKey(keyValues: [.int4(high)]))
    var read = TableRead(
      table: table.id, schemaVersion: 1, selection: .ranges([range]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: [Make.a, Make.b], limit: nil)), isOrdered: true)
    read.isBackward = .random(using: &random)
    var rows: [Row] = []
    var resume: [UInt8]?
    repeat {
      var limits = BatchLimits()
      limits.rowsMax = .random(in: 1...5, using: &random)
      let batch = try executor.execute(read, at: time, resume: resume, limits: limits)
      rows += batch.rows
      resume = batch.resume
    } while resume != nil
    let expected = model.filter { $0.key >= low && $0.key < high }.sorted { $0.key < $1.key }
    #expect(show(read.isBackward ? rows.reversed() : rows) == expected.map { "\($0.key) \($0.value)" }, "\(seed)")
  }
}
