import Coding
import Expressions
import Keys
import Schema
import Values

/// The binary form names relations by id and version, and leaves out estimates and what only the gateway needs.
extension QueryTree {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256)
    writer.writeCount(parameterCount)
    writer.write(isCounted)
    writer.write(root, withSteps: isCounted)
    return writer.bytes
  }

  /// - Throws: `malformed` also where the catalog has another version of a relation.
  package init(decoding bytes: [UInt8], in catalog: CatalogSnapshot) throws(CodingError) {
    var decoder = PlanDecoder(reader: ByteReader(bytes), catalog: catalog)
    decoder.parameterCount = try decoder.number(below: 1 << 17)
    let isCounted = try decoder.reader.readBool()
    self.init(root: try decoder.node(), parameterCount: decoder.parameterCount)
    self.isCounted = isCounted
    guard decoder.reader.isAtEnd else { throw .malformed(what: "end of a plan") }
  }
}

extension ByteWriter {
  fileprivate mutating func write(_ node: PlanNode, withSteps: Bool) {
    writeOptional(withSteps ? node.step : nil) { $0.write($1) }
    writeArray(node.children) { $0.write($1, withSteps: withSteps) }
    switch node.operation {
    case .source, .relation, .block: write(UInt8(0))
    case .scan(let scan):
      write(UInt8(1))
      write(scan)
    case .result: write(UInt8(2))
    case .project(_, let filter, let projection):
      write(UInt8(3))
      write(optional: filter)
      write(projection)
    case .group(_, let keys, let aggregates):
      write(UInt8(4))
      write(keys)
      writeArray(aggregates) { $0.write($1) }
    case .sort(_, let keys):
      write(UInt8(5))
      writeArray(keys) { $0.write($1) }
    case .unique(_, let columns):
      write(UInt8(6))
      writeArray(columns) { $0.writeCount($1) }
    case .limit(_, let limit):
      write(UInt8(7))
      write(optional: limit.limit)
      write(optional: limit.offset)
      writeOptional(limit.ties) { writer, keys in writer.writeArray(keys) { $0.write($1) } }
      write(limit.keepsSkippedRows)
      writeCount(limit.visibleCount)
    case .append: write(UInt8(8))
    case .join(_, let join):
      write(UInt8(9))
      write(join.eachRow?.parameters ?? [])
      write(UInt8(join.kind == .inner ? 0 : 1))
    case .subplan(_, let subplan):
      write(UInt8(9))
      write(subplan.eachRow.parameters)
      write(UInt8(2))
      write(subplan.value)
      write(optional: subplan.condition)
    case .initPlan(let first, _):
      write(UInt8(10))
      write(first.value)
      writeCount(first.parameter)
    }
  }

  private mutating func write(optional expression: Expression?) { writeOptional(expression) { $0.write($1) } }

  private mutating func write(_ parameters: [OuterValue]) {
    writeArray(parameters) { writer, outer in
      writer.writeCount(outer.parameter)
      writer.write(outer.value)
    }
  }

  private mutating func write(_ value: SubqueryValue) {
    switch value {
    case .exists: write(UInt8(0))
    case .scalar(let type):
      write(UInt8(1))
      write(type)
    case .array(let element):
      write(UInt8(2))
      write(SQLType(element))
    case .quantified(let comparison, let isAll):
      write(UInt8(3))
      write(comparison)
      write(isAll)
    }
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
  var parameterCount = 0
  var depth = 0

  mutating func node() throws(CodingError) -> PlanNode {
    let step = try reader.readOptional { reader throws(CodingError) in try reader.readString() }
    let children = try list { decoder throws(CodingError) in try decoder.node() }
    return PlanNode(try operation(over: children), step: step)
  }

  private mutating func operation(over children: [PlanNode]) throws(CodingError) -> PlanNode.Operation {
    switch (try reader.readByte(), children.count) {
    case (1, 0): return .scan(try scan())
    case (2, 0): return .result
    case (3, 1): return .project(children[0], filter: try optional(), try reader.readExpressions())
    case (4, 1): return .group(children[0], by: try reader.readExpressions(), try aggregates())
    case (5, 1): return .sort(children[0], try sortKeys())
    case (6, 1): return .unique(children[0], try list { decoder throws(CodingError) in try decoder.number() })
    case (7, 1):
      let limit = RowLimit(
        limit: try optional(), offset: try optional(), ties: try reader.readBool() ? try sortKeys() : nil,
        keepsSkippedRows: try reader.readBool(), visibleCount: try number())
      return .limit(children[0], limit)
    case (8, _): return .append(children)
    case (9, 2):
      let parameters = try list { decoder throws(CodingError) in
        OuterValue(
          parameter: try decoder.number(below: decoder.parameterCount), value: try decoder.reader.readExpression())
      }
      return try loop(over: children[0], InnerPlan(children[1], parameters))
    case (10, 2):
      let first = InitPlan(children[0], try value(), parameter: try number(below: parameterCount), around: nil)
      return .initPlan(first, body: children[1])
    default: throw .malformed(what: "operator of a plan")
    }
  }

  private mutating func loop(over outer: PlanNode, _ inner: InnerPlan) throws(CodingError) -> PlanNode.Operation {
    switch try number(below: 3) {
    case 0: .join(outer, JoinStep(.inner, eachRow: inner, inBatches: nil))
    case 1: .join(outer, JoinStep(.left, eachRow: inner, inBatches: nil))
    default: .subplan(outer, Subplan(inner, try value(), where: try optional(), inBatches: nil))
    }
  }

  private mutating func value() throws(CodingError) -> SubqueryValue {
    switch try number(below: 4) {
    case 0: .exists
    case 1: .scalar(try reader.readSQLType())
    case 2: .array(of: try reader.readSQLType().kind)
    default: .quantified(try reader.readExpression(), isAll: try reader.readBool())
    }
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
    let (id, version): (TableID, UInt32) = (try reader.readTableID(), try reader.readNarrow())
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
