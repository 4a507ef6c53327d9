import Coding
import Expressions
import Keys
import Schema
import Syntax
import Values

/// The binary form of a tree that another node can run. It names relations by id and version.
extension QueryTree {
  /// What runs the tree there. The form begins with its number.
  package enum Runner: UInt64 {
    /// It needs no estimates. So plans that differ only in these have the same bytes, and a node gets them once.
    case leader = 0x4_0000
    case queryThread = 0x4_0001
  }

  /// - Parameter isCounted: whether the node is to send what the operators have counted.
  package func encoded(isCounted: Bool, for runner: Runner = .leader) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256)
    writer.writeVarint(runner.rawValue)
    writer.writeCount(parameterCount)
    writer.write(isCounted)
    writer.write(root, for: runner)
    return writer.bytes
  }

  /// - Throws: `malformed` also where the catalog has another version of a relation.
  package static func decoding(_ bytes: [UInt8], for runner: Runner = .leader, in catalog: CatalogSnapshot)
    throws(CodingError) -> (
      tree: QueryTree, isCounted: Bool
    )
  {
    var decoder = PlanDecoder(reader: ByteReader(bytes), catalog: catalog, runner: runner)
    guard try decoder.reader.readVarint() == runner.rawValue else { throw .malformed(what: "form of a plan") }
    decoder.parameterCount = try decoder.number(below: 1 << 17)
    let isCounted = try decoder.reader.readBool()
    let root = try decoder.node()
    guard decoder.reader.isAtEnd else { throw .malformed(what: "end of a plan") }
    return (QueryTree(root, parameterCount: decoder.parameterCount), isCounted)
  }
}

extension ByteWriter {
  /// - Parameter around: the working tables of the recursions above it. Their places in this list name them.
  fileprivate mutating func write(_ node: PlanNode, for runner: QueryTree.Runner, within around: [KeptTable] = []) {
    var workingTables = around
    if case .recursion(let working, _) = node.operation { workingTables.append(working) }
    writeArray(node.columns) { $0.write($1) }
    writeArray(node.inputs) { $0.write($1, for: runner, within: workingTables) }
    write(node.operation, workingTables)
    if runner == .queryThread { writeMethods(of: node) }
  }

  /// What only the operators of a query thread look at.
  private mutating func writeMethods(of node: PlanNode) {
    write(node.estimate.rows)
    switch node.operation {
    case .scan(let scan):
      write(scan.direction != nil)
      write(scan.isDivided)
      write(scan.rowsLookedAt)
      write(scan.rowsPassing)
      let order = if case .top(_, let keys) = scan.output { keys } else { [SortKey]() }
      writeArray(order) { $0.write($1) }
      writeOptional(scan.fallback) { writer, fallback in
        writer.writeCount(fallback.entriesMax)
        writer.write(fallback.keys)
      }
      if case .index(let path) = scan.access { write(path.isWholeCondition) }
    case .group(let grouping):
      write(grouping.method == .columns)
      write(grouping.stage == .partial)
    case .hashJoin(let join): for key in join.keys { writeCount(key.sieveValuesMax) }
    case .nestedLoop(let loop): write(loop.key.map { [$0.left, $0.right] } ?? [])
    default: break
    }
  }

  private mutating func write(_ operation: PlanNode.Operation, _ workingTables: [KeptTable]) {
    switch operation {
    case .routine, .systemView, .hashed, .adaptive, .call, .lock, .nearest, .readAhead, .present, .exchange:
      write(UInt8(0))
    case .scan(let scan):
      write(UInt8(1))
      write(scan)
    case .values(let rows):
      write(UInt8(2))
      writeArray(rows) { $0.write($1) }
    case .project(let filter, let projection):
      write(UInt8(3))
      write(optional: filter)
      write(projection)
    case .group(let grouping):
      write(UInt8(4))
      write(grouping.keys)
      writeArray(grouping.aggregates) { $0.write($1) }
      write(numbers: grouping.presorted)
    case .sort(let keys, let presortedCount):
      write(UInt8(5))
      writeArray(keys) { $0.write($1) }
      writeVarint(UInt64(presortedCount))
    case .unique(let columns):
      write(UInt8(6))
      write(numbers: columns)
    case .limit(let limit):
      write(UInt8(limit.countsTiesOnce ? 18 : 7))
      write(optional: limit.limit)
      write(optional: limit.offset)
      writeOptional(limit.ties) { writer, keys in writer.writeArray(keys) { $0.write($1) } }
      write(limit.keepsSkippedRows)
      writeVarint(UInt64(limit.extraCount))
    case .append(let order):
      write(UInt8(8))
      writeArray(order) { $0.write($1) }
    case .nestedLoop(let loop):
      write(UInt8(9))
      write(loop.type)
      write(loop.parameters)
      write(optional: loop.premise)
      write(loop.repetition.rawValue)
    case .initPlan(let parameters):
      write(UInt8(10))
      write(numbers: parameters)
    case .hashJoin(let join):
      write(UInt8(11))
      write(join.type)
      writeArray(join.keys) { writer, key in
        writer.write(key.left)
        writer.write(key.right)
      }
      write(optional: join.condition)
    case .setOperation(let isExcept, let isAll):
      write(UInt8(12))
      write(isExcept)
      write(isAll)
    case .functions(let functions, let hasOrdinality):
      write(UInt8(13))
      writeArray(functions) { writer, function in
        writer.write(function.call)
        writer.writeArray(function.types) { $0.write($1) }
      }
      write(hasOrdinality)
    case .expand(let calls):
      write(UInt8(14))
      writeArray(calls) { writer, own in
        writer.write(own.call)
        writer.writeVarint(UInt64(own.column))
        writer.write(own.type)
      }
    case .window(let calls):
      write(UInt8(15))
      writeArray(calls) { $1.write(to: &$0) }
    case .common(let table, _):
      guard let place = workingTables.lastIndex(where: { $0 === table }) else { return write(UInt8(0)) }
      write(UInt8(16))
      writeCount(place)
    case .recursion(_, let isAll):
      write(UInt8(17))
      writeCount(workingTables.count - 1)
      write(isAll)
    }
  }

  private mutating func write(numbers: [Int]) { writeArray(numbers) { $0.writeVarint(UInt64($1)) } }

  private mutating func write(_ column: PlanColumn) {
    writeVarint(UInt64(column.id))
    write(column.type)
  }

  private mutating func write(optional expression: Expression?) { writeOptional(expression) { $0.write($1) } }

  private mutating func write(_ parameters: [OuterValue]) {
    writeArray(parameters) { writer, outer in
      writer.writeCount(outer.parameter)
      writer.write(outer.value)
    }
  }

  private mutating func write(_ type: JoinType) {
    let number: UInt8 =
      switch type {
      case .inner: 0
      case .left: 1
      case .full: 2
      case .semi: 3
      case .anti: 4
      case .single: 5
      case .exists: 6
      case .array: 7
      case .quantified: 8
      }
    write(number)
    if let column = type.value { write(column) }
    guard case .quantified(_, let comparison, let isAll) = type else { return }
    write(comparison)
    write(isAll)
  }

  private mutating func write(_ scan: TableScan) {
    write(relation: scan.access.table)
    switch scan.access {
    case .table(_, let keys):
      write(UInt8(0))
      write(keys)
    case .index(let path):
      write(UInt8(1))
      write(path)
    case .indexOnly(let path):
      write(UInt8(2))
      write(path)
    }
    write(optional: scan.filter)
    switch scan.output {
    case .rows(let projection), .top(let projection, _):
      write(false)
      write(projection)
    case .groups(let keys, let aggregates):
      write(true)
      write(keys)
      writeArray(aggregates) { $0.write($1) }
    }
    write(scan.direction == .backward)
  }

  private mutating func write(relation: TableDescriptor) {
    writeVarint(UInt64(relation.id.rawValue))
    writeVarint(UInt64(relation.version))
  }

  private mutating func write(_ path: IndexPath) {
    write(relation: path.relation)
    write(path.keys)
    write(optional: path.entryFilter)
    write(optional: path.termCondition)
    writeArray(path.others) { writer, way in
      switch way {
      case .keys(let keys):
        writer.write(false)
        writer.write(keys)
      case .index(let other):
        writer.write(true)
        writer.write(other)
      }
    }
  }

  private mutating func write(_ keys: KeyPlan) {
    writeArray(keys.candidates) { writer, candidate in
      switch candidate {
      case .values(let values):
        writer.write(UInt8(0))
        writer.write(values)
      case .elements(let array):
        writer.write(UInt8(1))
        writer.write(array)
      case .span(let span):
        writer.write(UInt8(2))
        writer.write(span.lower)
        writer.write(span.upper)
      case .null: writer.write(UInt8(3))
      }
    }
    write(keys.lower)
    write(keys.upper)
    write(keys.isPoints)
    writeArray(keys.rowBounds) { writer, bound in
      writer.write(bound.values)
      writer.write(bound.isLower)
    }
    write(keys.skipsNulls)
    writeArray(keys.alternatives) { $0.write($1) }
  }

  private mutating func write(_ bounds: [KeyPlan.Bound]) {
    writeArray(bounds) { writer, bound in
      writer.write(bound.value)
      writer.write(bound.isInclusive)
    }
  }
}

private struct PlanDecoder {
  var reader: ByteReader
  let catalog: CatalogSnapshot
  let runner: QueryTree.Runner
  var parameterCount = 0
  var depth = 0
  /// Those that were read, and whose recursions have yet to come.
  var workingTables: [Int: KeptTable] = [:]

  mutating func node() throws(CodingError) -> PlanNode {
    let columns = try list { decoder throws(CodingError) in try decoder.column() }
    let inputs = try list { decoder throws(CodingError) in try decoder.node() }
    let operation = try operation(inputCount: inputs.count)
    guard runner == .queryThread else { return PlanNode(operation, inputs, columns: columns) }
    let estimate = Estimate(rows: try rowCount(), startup: 0, total: 0)
    return PlanNode(try withMethods(operation), inputs, columns: columns, estimate)
  }

  private mutating func withMethods(_ operation: PlanNode.Operation) throws(CodingError) -> PlanNode.Operation {
    switch operation {
    case .scan(var scan):
      if try !reader.readBool() { scan.direction = nil }
      scan.isDivided = try reader.readBool()
      scan.rowsLookedAt = try rowCount()
      scan.rowsPassing = try rowCount()
      let order = try sortKeys()
      if !order.isEmpty { scan.output = .top(scan.output.expressions, order) }
      if try reader.readBool() { scan.fallback = (try number(), try keys(of: scan.access.table)) }
      if case .index(var path) = scan.access {
        path.isWholeCondition = try reader.readBool()
        scan.access = .index(path)
      }
      return .scan(scan)
    case .group(var grouping):
      grouping.method = try reader.readBool() ? .columns : .rows
      grouping.stage = try reader.readBool() ? .partial : .whole
      return .group(grouping)
    case .hashJoin(var join):
      for place in join.keys.indices { join.keys[place].sieveValuesMax = try number(below: 1 << 30) }
      return .hashJoin(join)
    case .nestedLoop(var loop):
      let sides = try reader.readExpressions()
      if sides.count == 2 { loop.key = JoinKey(left: sides[0], right: sides[1]) }
      return .nestedLoop(loop)
    default: return operation
    }
  }

  private mutating func rowCount() throws(CodingError) -> Double {
    let count = try reader.readDouble()
    return count >= 0 ? min(count, 1e15) : 0
  }

  private mutating func operation(inputCount: Int) throws(CodingError) -> PlanNode.Operation {
    let tag = try reader.readByte()
    switch (tag, inputCount) {
    case (1, 0): return .scan(try scan())
    case (2, 0): return .values(try list { decoder throws(CodingError) in try decoder.reader.readExpressions() })
    case (3, 1): return .project(filter: try optional(), try reader.readExpressions())
    case (4, 1):
      var grouping = Grouping(by: try reader.readExpressions(), try aggregates())
      grouping.presorted = try numbers(below: grouping.keys.count)
      return .group(grouping)
    case (5, 1):
      let keys = try sortKeys()
      return .sort(keys, presortedCount: try number(below: keys.count + 1))
    case (6, 1): return .unique(try numbers(below: 1 << 30))
    case (7, 1), (18, 1):
      var limit = RowLimit(limit: try optional(), offset: try optional())
      limit.ties = try reader.readBool() ? try sortKeys() : nil
      limit.keepsSkippedRows = try reader.readBool()
      limit.extraCount = try number()
      limit.countsTiesOnce = tag == 18 && limit.ties != nil
      return .limit(limit)
    case (8, _): return .append(order: try sortKeys())
    case (9, 2): return .nestedLoop(try loop())
    case (10, _):
      let parameters = try numbers(below: parameterCount)
      guard parameters.count + 1 == inputCount else { throw .malformed(what: "inputs of a plan") }
      return .initPlan(parameters: parameters)
    case (11, 2):
      let type = try joinType()
      let keys = try list { decoder throws(CodingError) in
        JoinKey(left: try decoder.reader.readExpression(), right: try decoder.reader.readExpression())
      }
      return .hashJoin(HashJoin(type, keys: keys, condition: try optional()))
    case (12, 2...): return .setOperation(isExcept: try reader.readBool(), isAll: try reader.readBool())
    case (13, 0):
      let functions = try list { decoder throws(CodingError) in
        FunctionSource(
          call: try decoder.reader.readExpression(),
          types: try decoder.reader.readArray { reader throws(CodingError) in try reader.readSQLType() }, name: "")
      }
      return .functions(functions, hasOrdinality: try reader.readBool())
    case (14, 1):
      return .expand(
        try list { decoder throws(CodingError) in
          SetCall(
            call: try decoder.reader.readExpression(), column: try decoder.number(),
            type: try decoder.reader.readSQLType())
        })
    case (15, 1):
      let calls = try list { decoder throws(CodingError) in try WindowCall(from: &decoder.reader) }
      guard !calls.isEmpty else { throw .malformed(what: "window of a plan") }
      return .window(calls)
    case (16, 0): return .common(workingTable(at: try number()))
    case (17, 2):
      let place = try number()
      defer { workingTables[place] = nil }
      return .recursion(working: workingTable(at: place), isAll: try reader.readBool())
    default: throw .malformed(what: "operator of a plan")
    }
  }

  private mutating func workingTable(at place: Int) -> KeptTable {
    let table = workingTables[place] ?? KeptTable(name: "", columns: [], rows: .working)
    workingTables[place] = table
    return table
  }

  private mutating func loop() throws(CodingError) -> NestedLoop {
    let type = try joinType()
    let parameters = try list { decoder throws(CodingError) in
      OuterValue(
        parameter: try decoder.number(below: decoder.parameterCount), value: try decoder.reader.readExpression())
    }
    var loop = NestedLoop(type, parameters, premise: try optional())
    guard let repetition = NestedLoop.Repetition(rawValue: try reader.readByte()) else {
      throw .malformed(what: "repetition of a loop")
    }
    loop.repetition = repetition
    return loop
  }

  private mutating func joinType() throws(CodingError) -> JoinType {
    switch try number(below: 9) {
    case 0: .inner
    case 1: .left
    case 2: .full
    case 3: .semi
    case 4: .anti
    case 5: .single
    case 6: .exists(try column())
    case 7: .array(try column())
    default: .quantified(try column(), try reader.readExpression(), isAll: try reader.readBool())
    }
  }

  private mutating func column() throws(CodingError) -> PlanColumn {
    PlanColumn(try number(below: 1 << 30), try reader.readSQLType())
  }

  private mutating func numbers(below limit: Int) throws(CodingError) -> [Int] {
    try list { decoder throws(CodingError) in try decoder.number(below: limit) }
  }

  private mutating func scan() throws(CodingError) -> TableScan {
    let table = try relation()
    let access: TableScan.Access =
      switch try number(below: 3) {
      case 0: .table(table, try keys(of: table))
      case 1: .index(try path(in: table))
      default: .indexOnly(try path(in: table))
      }
    let filter = try optional()
    let output: TableScan.Output =
      try reader.readBool()
      ? .groups(by: try reader.readExpressions(), try aggregates()) : .rows(try reader.readExpressions())
    return TableScan(access, filter: filter, output: output, direction: try reader.readBool() ? .backward : .forward)
  }

  private mutating func relation() throws(CodingError) -> TableDescriptor {
    let (id, version): (TableID, UInt32) = (try reader.read(TableID.self), try reader.readNarrow())
    guard let relation = catalog.tables[id], relation.version == version else { throw .malformed(what: "relation") }
    return relation
  }

  private mutating func path(in table: TableDescriptor) throws(CodingError) -> IndexPath {
    let relation = try relation()
    guard let index = table.indexes.first(where: { $0.relation == relation.id }) else {
      throw .malformed(what: "index")
    }
    var path = IndexPath(
      table: table, index: index, relation: relation, keys: try keys(of: relation), entryFilter: try optional(),
      isWholeCondition: false)
    path.termCondition = try optional()
    guard index.isInverted == (path.termCondition != nil) else { throw .malformed(what: "kind of an index") }
    path.others = try list { decoder throws(CodingError) in
      try decoder.reader.readBool() ? .index(try decoder.path(in: table)) : .keys(try decoder.keys(of: table))
    }
    return path
  }

  private mutating func keys(of relation: TableDescriptor) throws(CodingError) -> KeyPlan {
    let candidates = try list { decoder throws(CodingError) -> KeyPlan.Candidates in
      switch try decoder.number(below: 4) {
      case 0: .values(try decoder.reader.readExpressions())
      case 1: .elements(try decoder.reader.readExpression())
      case 2: .span(IntegerSpan(lower: try decoder.bounds(), upper: try decoder.bounds()))
      default: .null
      }
    }
    var keys = KeyPlan(
      candidates: candidates, lower: try bounds(), upper: try bounds(), isPoints: try reader.readBool())
    keys.rowBounds = try list { decoder throws(CodingError) in
      KeyPlan.RowBound(values: try decoder.reader.readExpressions(), isLower: try decoder.reader.readBool())
    }
    keys.skipsNulls = try reader.readBool()
    keys.alternatives = try list { decoder throws(CodingError) in try decoder.keys(of: relation) }
    guard candidates.count + (keys.rowBounds.map(\.values.count).max() ?? 0) <= relation.primaryKey.columns.count else {
      throw .malformed(what: "keys of a plan")
    }
    return keys
  }

  private mutating func bounds() throws(CodingError) -> [KeyPlan.Bound] {
    try reader.readArray { reader throws(CodingError) in
      KeyPlan.Bound(value: try reader.readExpression(), isInclusive: try reader.readBool())
    }
  }

  private mutating func sortKeys() throws(CodingError) -> [SortKey] {
    try reader.readArray { reader throws(CodingError) in try reader.readSortKey() }
  }

  private mutating func aggregates() throws(CodingError) -> [AggregateCall] {
    try reader.readArray { reader throws(CodingError) in try reader.readAggregateCall() }
  }

  private mutating func optional() throws(CodingError) -> Expression? {
    try reader.readOptional { reader throws(CodingError) in try reader.readExpression() }
  }

  mutating func number(below limit: Int = 1 << 20) throws(CodingError) -> Int {
    let value = try reader.readVarint()
    guard value < limit else { throw .malformed(what: "number of a plan") }
    return Int(value)
  }

  private mutating func list<T>(_ element: (inout PlanDecoder) throws(CodingError) -> T) throws(CodingError) -> [T] {
    depth += 1
    defer { depth -= 1 }
    guard depth < 200 else { throw .malformed(what: "depth of a plan") }
    var all: [T] = []
    for _ in 0..<(try reader.readCount()) { all.append(try element(&self)) }
    return all
  }
}

extension WindowCall {
  func write(to writer: inout ByteWriter) {
    writer.write(function.rawValue)
    writer.write(arguments)
    writer.writeOptional(aggregate) { $0.write($1) }
    writer.write(partition)
    writer.writeArray(order) { writer, key in
      writer.write(key.value)
      writer.write(key.isDescending)
      writer.write(key.nullsFirst)
    }
    writer.write(countsRows)
    writer.writeOptional(measure) { $0.write($1) }
    start.write(to: &writer)
    end.write(to: &writer)
    writer.write(type)
    writer.write(countsGroups)
    writer.write(exclusion?.rawValue ?? "")
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    guard let function = Function(rawValue: try reader.readString()) else { throw .malformed(what: "window function") }
    self.init(
      function: function, arguments: try reader.readExpressions(),
      aggregate: try reader.readOptional { reader throws(CodingError) in try reader.readAggregateCall() },
      partition: try reader.readExpressions(),
      order: try reader.readArray { reader throws(CodingError) in
        Order(
          value: try reader.readExpression(), isDescending: try reader.readBool(), nullsFirst: try reader.readBool())
      }, countsRows: try reader.readBool(),
      measure: try reader.readOptional { reader throws(CodingError) in try reader.readExpression() },
      start: try Bound(from: &reader), end: try Bound(from: &reader), type: try reader.readSQLType())
    countsGroups = try reader.readBool()
    exclusion = WindowFrameSyntax.Exclusion(rawValue: try reader.readString())
    let argumentsMin =
      function == .nthValue ? 2 : [.tile, .lag, .lead, .firstValue, .lastValue].contains(function) ? 1 : 0
    guard arguments.count >= argumentsMin, measure == nil || !order.isEmpty else {
      throw .malformed(what: "window function")
    }
  }
}

extension WindowCall.Bound {
  fileprivate func write(to writer: inout ByteWriter) {
    switch self {
    case .unbounded: writer.write(UInt8(0))
    case .currentRow: writer.write(UInt8(1))
    case .offset(let count, let isPreceding):
      writer.write(UInt8(2))
      writer.write(count)
      writer.write(isPreceding)
    case .distance(let offset, let reached):
      writer.write(UInt8(3))
      writer.write(offset)
      writer.write(reached)
    }
  }

  fileprivate init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 0: self = .unbounded
    case 1: self = .currentRow
    case 2: self = .offset(try reader.readExpression(), isPreceding: try reader.readBool())
    case 3: self = .distance(offset: try reader.readExpression(), reached: try reader.readExpression())
    default: throw .malformed(what: "end of a frame")
    }
  }
}
