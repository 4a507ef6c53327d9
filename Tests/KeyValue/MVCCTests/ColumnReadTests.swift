import Batches
import Expressions
import Keys
import MVCC
import Operations
import Pushdown
import Schema
import Storage
import Synchronization
import TestSupport
import Testing
import Values

/// A read column by column gives what the same read gives row by row.
@Suite struct ColumnReadTests {
  /// A table that has lost a column and got others: its rows are of three layouts.
  private static let versions: [TableDescriptor] = {
    func column(_ id: UInt16, _ type: SQLType, missing: Datum? = nil) -> ColumnDescriptor {
      var column = Make.column(id, "c\(id)", type, notNull: id == 1)
      column.missingValue = missing
      return column
    }
    let first = [column(1, .int4), column(2, .text), column(3, .numeric), column(4, .int8)]
    let second =
      first + [column(5, .date), column(6, .numeric, missing: .numeric(Numeric(coefficient: 125, scale: 2)))]
    let third =
      second.filter { $0.id != 2 }
      + [column(7, SQLType(.char, .length(12)), missing: .text("old         ")), column(8, .float8)]
    return [first, second, third].enumerated().map { number, columns in
      var table = Make.table(version: UInt32(number + 1))
      table.columns = columns
      table.checks = []
      return table
    }
  }()
  private static let table = versions[2]

  private static func value(_ type: SQLType, using random: inout Seed) -> Datum {
    if Int.random(in: 0..<5, using: &random) == 0 { return .null }
    let small = Int64.random(in: -3...3, using: &random)
    let isLarge = Int.random(in: 0..<20, using: &random) == 0
    switch type.kind {
    case .int4: return .int4(Int32(small))
    case .int8: return .int8(isLarge ? [.min, .max, 1 << 40].randomElement(using: &random) ?? 0 : small)
    case .date: return .date(isLarge ? .max : Int32(small))
    case .float8: return .float8(isLarge ? .nan : Double(small) / 2)
    case .numeric:
      // Most have one scale, as in a column that says so.
      return .numeric(
        isLarge
          ? ["1e30", "NaN", "0.5", "-7"].randomElement(using: &random).flatMap { Numeric($0) } ?? .zero
          : Numeric(coefficient: small * 50, scale: 2))
    default:
      let text = isLarge ? String(repeating: "é", count: 150) : ["", "a", "a ", "b", "ab"][Int(abs(small))]
      guard case .length(let length) = type.modifier else { return .text(text) }
      let kept = String(text.prefix(Int(length)))
      return .text(kept + String(repeating: " ", count: Int(length) - kept.count))
    }
  }

  /// Rows of all three layouts; some are deleted or written over later.
  private func fill(_ store: any Store, using random: inout Seed) throws {
    for (number, version) in Self.versions.enumerated() {
      let codec = RowCodec(table: version)
      for step in 0..<60 {
        let key = Int32.random(in: 0..<80, using: &random)
        var row = version.columns.map { Self.value($0.type, using: &random) }
        row[0] = .int4(key)
        var packed: [UInt8] = []
        try codec.encode(row, into: &packed)
        let isDeleted = Int.random(in: 0..<6, using: &random) == 0
        let write = DocumentWrite(
          documentKey: try version.documentKey(keyValues: [.int4(key)]), packedRow: isDeleted ? nil : packed)
        try store.commit([write], at: HybridTime(microseconds: UInt64(number * 100 + step + 1)))
      }
    }
  }

  private func overlay(using random: inout Seed) throws -> OverlayView? {
    if Bool.random(using: &random) { return nil }
    var overlay = TransactionOverlay()
    let codec = RowCodec(table: Self.table)
    for statement in 1...UInt32(8) {
      let key = Int32.random(in: 0..<80, using: &random)
      var row = Self.table.columns.map { Self.value($0.type, using: &random) }
      row[0] = .int4(key)
      var packed: [UInt8] = []
      try codec.encode(row, into: &packed)
      let write = DocumentWrite(
        documentKey: try Self.table.documentKey(keyValues: [.int4(key)]),
        packedRow: Bool.random(using: &random) ? packed : nil)
      overlay.put([write], statement: statement)
    }
    return overlay.view(of: [Self.table.wholeRange])
  }

  private func column(using random: inout Seed) -> Expression {
    let place = Int.random(in: Self.table.columns.indices, using: &random)
    return .column(place, Self.table.columns[place].type)
  }

  private func condition(using random: inout Seed) throws -> Expression {
    let column = column(using: &random)
    let other = Expression.constant(Self.value(column.type, using: &random), column.type)
    switch Int.random(in: 0..<4, using: &random) {
    case 0: return .isNull(column)
    case 1: return .isBool(.inList(column, [other, other]), expected: true)
    default:
      let name = ["=", "<>", "<", ">="].randomElement(using: &random) ?? "="
      return try FunctionCatalog.bindOperator(name, left: column, right: other)
    }
  }

  private func ranges(using random: inout Seed) throws -> [KeyRange] {
    if Bool.random(using: &random) { return [Self.table.wholeRange] }
    let cuts = Set((0..<6).map { _ in Int32.random(in: 0...80, using: &random) }).sorted()
    return try stride(from: 0, to: cuts.count - 1, by: 2).map {
      KeyRange(
        lower: try Self.table.documentKey(keyValues: [.int4(cuts[$0])]),
        upper: try Self.table.documentKey(keyValues: [.int4(cuts[$0 + 1])]))
    }
  }

  private func all(_ executor: ReadExecutor, _ read: TableRead, at time: HybridTime, _ limits: BatchLimits) throws
    -> [Row]
  {
    var types: [TypeKind] = []
    if case .rows(let projection, _) = read.pipeline.output { types = projection.map(\.type.kind) }
    var rows: [Row] = []
    var resume: [UInt8]?
    repeat {
      let batch = try executor.execute(read, at: time, resume: resume, limits: limits)
      #expect(batch.columns.isEmpty || read.wantsColumns)
      rows += batch.rows + batch.columns.flatMap { $0.rows(types: types) }
      resume = batch.resume
    } while resume != nil
    return rows
  }

  @Test("Rows are the same in columns: of old layouts, in ranges, over own writes", arguments: Seed.sample(40))
  func rows(seed: Seed) throws {
    var random = seed
    let store = try Make.store()
    try fill(store, using: &random)
    for _ in 0..<30 {
      let time = HybridTime(microseconds: .random(in: 1...300, using: &random))
      let reader = RowReader(
        store: store, codec: RowCodec(table: Self.table), historyCutoff: .zero, overlay: try overlay(using: &random))
      let executor = ReadExecutor(reader: reader, bounds: [Self.table.wholeRange], context: Make.context)
      let conditions = try (0..<Int.random(in: 0...3, using: &random)).map { _ in try condition(using: &random) }
      let projection = (0..<Int.random(in: 0...4, using: &random)).map { _ in column(using: &random) }
      var read = TableRead(
        table: Self.table.id, schemaVersion: Self.table.version, selection: .ranges(try ranges(using: &random)),
        pipeline: RowPipeline(
          filter: conditions.isEmpty ? nil : .and(conditions), output: .rows(projection: projection, limit: nil)),
        isOrdered: false)
      var limits = BatchLimits()
      let expected = try all(executor, read, at: time, limits)
      read.wantsColumns = true
      limits.rowsMax = [1, 7, 1_000].randomElement(using: &random) ?? 1
      limits.bytesMax = [1, 500, 1 << 20].randomElement(using: &random) ?? 1
      limits.versionsMax = [1, 20, 100_000].randomElement(using: &random) ?? 1
      let rows = try all(executor, read, at: time, limits)
      #expect(bytes(rows) == bytes(expected), "\(rows) is not \(expected), \(seed)")
    }
  }

  @Test("Groups are those of the rows", arguments: Seed.sample(40))
  func groups(seed: Seed) throws {
    var random = seed
    let store = try Make.store()
    try fill(store, using: &random)
    for _ in 0..<30 {
      let time = HybridTime(microseconds: .random(in: 1...300, using: &random))
      let reader = RowReader(
        store: store, codec: RowCodec(table: Self.table), historyCutoff: .zero, overlay: try overlay(using: &random))
      let executor = ReadExecutor(reader: reader, bounds: [Self.table.wholeRange], context: Make.context)
      let keys = (0..<Int.random(in: 0...2, using: &random)).map { _ in column(using: &random) }
      // `pg_proc` ids of count(*), count(any), sum(bigint), sum(numeric) and avg(numeric).
      let aggregates = [
        AggregateCall(function: AggregateID(2803), arguments: [], isDistinct: false, filter: nil, type: .int8),
        AggregateCall(
          function: AggregateID(2147), arguments: [column(using: &random)], isDistinct: Bool.random(using: &random),
          filter: try condition(using: &random), type: .int8),
        AggregateCall(
          function: AggregateID(2107), arguments: [.column(2, .int8)], isDistinct: false, filter: nil, type: .numeric),
        AggregateCall(
          function: AggregateID(2114), arguments: [.column(1, .numeric)], isDistinct: false, filter: nil,
          type: .numeric),
        AggregateCall(
          function: AggregateID(2103), arguments: [.column(4, .numeric)], isDistinct: Bool.random(using: &random),
          filter: nil, type: .numeric),
      ]
      var read = TableRead(
        table: Self.table.id, schemaVersion: Self.table.version, selection: .ranges(try ranges(using: &random)),
        pipeline: RowPipeline(filter: nil, output: .groups(by: keys, aggregates: aggregates)), isOrdered: false)
      var got = try GroupMerger(by: keys, aggregates: aggregates)
      for row in try all(executor, read, at: time, BatchLimits()) { try got.merge(row) }

      let whole = Self.table.types.enumerated().map { Expression.column($0.offset, $0.element) }
      var runner = try PipelineRunner(read.pipeline, Make.context)
      read.pipeline.output = .rows(projection: whole, limit: nil)
      for row in try all(executor, read, at: time, BatchLimits()) { _ = try runner.push(row) }
      var expected = try GroupMerger(by: keys, aggregates: aggregates)
      for row in runner.finish() { try expected.merge(row) }
      let (gotGroups, expectedGroups) = (try got.finish(), try expected.finish())
      #expect(bytes(gotGroups) == bytes(expectedGroups), "\(gotGroups) is not \(expectedGroups), \(seed)")
    }
  }

  @Test("The column cache changes no answer: beside writes, at old times, in parts", arguments: Seed.sample(15))
  func cached(seed: Seed) throws {
    var random = seed
    let store = try Make.store()
    try fill(store, using: &random)
    let codec = RowCodec(table: Self.table)
    var (now, rowsCached): (UInt64, Int) = (300, 0)
    for _ in 0..<80 {
      now += 1
      for _ in 0..<([0, 0, 1, 1, 12].randomElement(using: &random) ?? 0) {
        var row = Self.table.columns.map { Self.value($0.type, using: &random) }
        row[0] = .int4(.random(in: 0..<90, using: &random))
        var write = try Self.table.writes(of: [row])[0]
        if Int.random(in: 0..<4, using: &random) == 0 { write.packedRow = nil }
        now += 1
        try store.commit([write], at: HybridTime(microseconds: now))
      }
      let time = HybridTime(microseconds: now - ([0, 0, 0, 3, 20].randomElement(using: &random) ?? 0))
      let own = Int.random(in: 0..<5, using: &random) == 0 ? try overlay(using: &random) : nil
      let executor = ReadExecutor(
        reader: RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: own),
        bounds: [Self.table.wholeRange],
        context: Make.context)
      let conditions = try (0..<Int.random(in: 1...2, using: &random)).map { _ in try condition(using: &random) }
      let projection = [column(using: &random), .column(0, .int4)]
      let limit = Int.random(in: 1...30, using: &random)
      let key = SortKey(column: 0, descending: .random(using: &random), nullsFirst: .random(using: &random))
      let outputs: [RowPipeline.Output] = [
        .rows(projection: projection, limit: nil), .rows(projection: projection, limit: limit),
        .top(projection: projection, keys: [key], limit: limit), .groups(by: [projection[0]], aggregates: []),
      ]
      var read = TableRead(
        table: Self.table.id, schemaVersion: Self.table.version, selection: .ranges(try ranges(using: &random)),
        pipeline: RowPipeline(filter: .and(conditions), output: outputs.randomElement(using: &random) ?? outputs[0]),
        isOrdered: true)
      var limits = BatchLimits()
      let expected = try all(executor, read, at: time, limits)
      (read.usesColumnCache, read.wantsColumns) = (true, .random(using: &random))
      limits.rowsMax = [1, 7, 1_000].randomElement(using: &random) ?? 1
      limits.bytesMax = [1, 500, 1 << 20].randomElement(using: &random) ?? 1
      limits.versionsMax = [1, 20, 100_000].randomElement(using: &random) ?? 1
      let rows = try all(executor, read, at: time, limits)
      #expect(bytes(rows) == bytes(expected), "\(rows) is not \(expected), \(seed)")
      rowsCached += try executor.execute(read, at: time).rowsCached
    }
    #expect(rowsCached > 200, "\(seed)")
  }

  @Test("Columns serve a read that began before them, if no row has changed since")
  func earlierRead() throws {
    let store = try Make.store()
    let rows = (0..<Int32(40)).map { [.int4($0)] + Row(nulls: Self.table.columns.count - 1) }
    var writes = try Self.table.writes(of: rows)
    try store.commit(writes, at: HybridTime(microseconds: 10))
    writes[7].packedRow = nil
    try store.commit([writes[7]], at: HybridTime(microseconds: 20))
    let executor = ReadExecutor(
      reader: RowReader(store: store, codec: RowCodec(table: Self.table), historyCutoff: .zero, overlay: nil),
      bounds: [Self.table.wholeRange], context: Make.context)
    var read = TableRead(
      table: Self.table.id, schemaVersion: Self.table.version, selection: .ranges([Self.table.wholeRange]),
      pipeline: RowPipeline(
        filter: .isNull(.column(2, .int8)), output: .rows(projection: [.column(0, .int4)], limit: nil)),
      isOrdered: true)
    read.usesColumnCache = true
    for time in [100, 101] as [UInt64] { _ = try executor.execute(read, at: HybridTime(microseconds: time)) }
    let later = try executor.execute(read, at: HybridTime(microseconds: 25))
    #expect(later.rows.count == 39 && later.rowsCached == 39)
    let earlier = try executor.execute(read, at: HybridTime(microseconds: 15))
    #expect(earlier.rows.count == 40 && earlier.rowsCached < 39)
  }

  @Test("A span gets further columns also where each scan reads only a part of it")
  func dividedSpan() throws {
    let table = Make.table()
    let store = try Make.store()
    try store.commit((0..<200).map { Make.row($0, "b", 0) }, of: table, at: 1)
    let whole = table.wholeRange
    let executor = ReadExecutor(
      reader: RowReader(store: store, codec: RowCodec(table: table), historyCutoff: .zero), bounds: [whole],
      context: Make.context)
    func cachedRows(_ column: Expression, in range: KeyRange, at time: UInt64) throws -> Int {
      var read = TableRead(
        table: table.id, schemaVersion: table.version, selection: .ranges([range]),
        pipeline: RowPipeline(filter: nil, output: .groups(by: [column], aggregates: [])), isOrdered: false)
      read.usesColumnCache = true
      return try executor.execute(read, at: HybridTime(microseconds: time)).rowsCached
    }
    let expected = try #require((2...4).map { try cachedRows(Make.b, in: whole, at: $0) }.last)
    let middle = try table.documentKey(keyValues: [.int4(101)])
    let halves = [KeyRange(lower: whole.lower, upper: middle), KeyRange(lower: middle, upper: whole.upper)]
    let counts = try (5...7).map { time in try halves.map { try cachedRows(Make.c, in: $0, at: time) }.reduce(0, +) }
    #expect(expected > 100 && counts.last == expected)
  }

  @Test("Groups and sorted rows that take much memory come in parts, and a canceled read ends between two batches")
  func limits() throws {
    let table = Make.table()
    let store = try Make.store()
    try store.commit((0..<5_000).map { Make.row($0, "text \($0 / 2)", nil) }, of: table, at: 1)
    let executor = ReadExecutor(
      reader: RowReader(store: store, codec: RowCodec(table: table), historyCutoff: .zero), bounds: [table.wholeRange],
      context: Make.context)
    let read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
      pipeline: RowPipeline(filter: nil, output: .groups(by: [Make.b], aggregates: [])), isOrdered: false)
    let time = HybridTime(microseconds: 2)
    var limits = BatchLimits()
    limits.memoryMax = 400_000
    var merger = try GroupMerger(by: [Make.b], aggregates: [])
    var batchCount = 0
    var resume: [UInt8]?
    repeat {
      let batch = try executor.execute(read, at: time, resume: resume, limits: limits)
      for row in batch.rows { try merger.merge(row) }
      resume = batch.resume
      batchCount += 1
    } while resume != nil
    #expect(batchCount > 1)
    #expect(try merger.finish().count == 2_500)

    // So do the first rows of an order.
    let keys = [SortKey(column: 0, descending: true, nullsFirst: false)]
    var first = read
    first.pipeline.output = .top(projection: [Make.b], keys: keys, limit: 4_000)
    var top = TopRows(limit: 4_000, sorter: RowSorter(keys: keys, types: [.text]))
    limits.memoryMax = 200_000
    batchCount = 0
    repeat {
      let batch = try executor.execute(first, at: time, resume: resume, limits: limits)
      for row in batch.rows { top.insert(row) }
      resume = batch.resume
      batchCount += 1
    } while resume != nil
    let texts = (0..<5_000).map { "text \($0 / 2)" }.sorted(by: >).prefix(4_000)
    #expect(batchCount > 1)
    #expect(top.takeSorted().map { "\($0)" } == texts.map { "\([Datum.text($0)])" })

    limits = BatchLimits()
    limits.isCanceled = { true }
    #expect(throws: MVCCError.self) { try executor.execute(read, at: time, limits: limits) }
  }
}
