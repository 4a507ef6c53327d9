import Coding
import Values

extension RowPipeline {
  /// First byte of a pipeline's binary form. A reader refuses any other.
  static let formatVersion = Format.pipeline.version
}

extension ByteWriter {
  /// The version; the filter if there is one; then a byte for the kind of output, and its parts.
  package mutating func write(_ pipeline: RowPipeline) {
    write(RowPipeline.formatVersion)
    writeOptional(pipeline.filter) { $0.write($1) }
    switch pipeline.output {
    case .rows(let projection, let limit):
      write(UInt8(1))
      write(projection)
      writeOptional(limit) { $0.writeCount(max(0, $1)) }
    case .top(let projection, let keys, let limit):
      write(UInt8(2))
      write(projection)
      writeArray(keys) { $0.write($1) }
      writeCount(max(0, limit))
    case .groups(let groups, let aggregates):
      write(UInt8(3))
      write(groups)
      writeArray(aggregates) { $0.write($1) }
    case .sample(let projection, let size):
      write(UInt8(4))
      write(projection)
      writeCount(max(0, size))
    }
  }

  package mutating func write(_ key: SortKey) {
    writeCount(key.column)
    write(key.descending)
    write(key.nullsFirst)
  }

  package mutating func write(_ call: AggregateCall) {
    writeVarint(UInt64(call.function.rawValue))
    write(call.arguments)
    write(call.isDistinct)
    writeOptional(call.filter) { $0.write($1) }
    writeArray(call.order) { writer, item in
      writer.write(item.key)
      writer.write(item.descending)
      writer.write(item.nullsFirst)
    }
    write(call.type)
  }
}

extension ByteReader {
  /// - Throws: `malformed` for another version, and for what `write` never produces.
  package mutating func readRowPipeline() throws(CodingError) -> RowPipeline {
    guard try readByte() == RowPipeline.formatVersion else { throw .malformed(what: "pipeline version") }
    let filter = try readOptional { (reader) throws(CodingError) in try reader.readExpression() }
    switch try readByte() {
    case 1:
      let projection = try readExpressions()
      let limit = try readOptional { (reader) throws(CodingError) in try reader.readLimit() }
      return RowPipeline(filter: filter, output: .rows(projection: projection, limit: limit))
    case 2:
      let projection = try readExpressions()
      let keys = try readArray(minimumSize: 3) { (reader) throws(CodingError) in try reader.readSortKey() }
      guard keys.allSatisfy({ $0.column < projection.count }) else { throw .malformed(what: "sort key") }
      return RowPipeline(filter: filter, output: .top(projection: projection, keys: keys, limit: try readLimit()))
    case 3:
      let groups = try readExpressions()
      let aggregates = try readArray(minimumSize: 6) { (reader) throws(CodingError) in
        try reader.readAggregateCall()
      }
      return RowPipeline(filter: filter, output: .groups(by: groups, aggregates: aggregates))
    case 4:
      return RowPipeline(filter: filter, output: .sample(projection: try readExpressions(), size: try readLimit()))
    default: throw .malformed(what: "pipeline output")
    }
  }

  package mutating func readSortKey() throws(CodingError) -> SortKey {
    SortKey(column: try readPosition(), descending: try readBool(), nullsFirst: try readBool())
  }

  package mutating func readAggregateCall() throws(CodingError) -> AggregateCall {
    guard let id = UInt32(exactly: try readVarint()) else { throw .malformed(what: "aggregate id") }
    let arguments = try readExpressions()
    let isDistinct = try readBool()
    let filter = try readOptional { (reader) throws(CodingError) in try reader.readExpression() }
    let order = try readArray(minimumSize: 3) { (reader) throws(CodingError) in
      AggregateOrder(
        key: try reader.readExpression(), descending: try reader.readBool(), nullsFirst: try reader.readBool())
    }
    return AggregateCall(
      function: AggregateID(id), arguments: arguments, isDistinct: isDistinct, filter: filter, type: try readType(),
      order: order)
  }

  private mutating func readLimit() throws(CodingError) -> Int {
    guard let limit = Int(exactly: try readVarint()) else { throw .malformed(what: "limit") }
    return limit
  }
}

extension RowPipeline: Coded {
  public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readRowPipeline() }
  public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension ValueQuery {
  /// - Parameter inputs: the values of the parameters that the stages read.
  /// - Parameter isStable: whether the stages depend on settings.
  package static func expression(
    _ stages: [Stage], yielding result: Result, _ type: SQLType, inputs: [Expression], isStable: Bool
  ) -> Expression {
    var coded = ByteWriter()
    coded.write(result.rawValue)
    coded.write(type)
    coded.writeArray(stages) { writer, stage in
      writer.writeArray(stage.expansions) { writer, expansion in
        writer.write(expansion.call)
        writer.writeCount(expansion.columns.lowerBound)
        writer.writeCount(expansion.columns.count)
      }
      writer.write(stage.hasOrdinality)
      writer.write(stage.pipeline)
    }
    return .call(isStable ? .stableValueQuery : .valueQuery, [.constant(.bytes(coded.bytes), .bytea)] + inputs, type)
  }

  package init(_ bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    guard let result = Result(rawValue: try reader.readByte()) else { throw .malformed(what: "result of a query") }
    self.result = result
    type = try reader.readType()
    stages = try reader.readArray { reader throws(CodingError) in
      let expansions = try reader.readArray { reader throws(CodingError) in
        let (call, first, count) = (try reader.readExpression(), try reader.readVarint(), try reader.readVarint())
        guard first < 1 << 12, count < 1 << 12 else { throw CodingError.malformed(what: "columns of a function") }
        return Expansion(call, columns: Int(first)..<Int(first + count))
      }
      let hasOrdinality = try reader.readBool()
      return Stage(try reader.readRowPipeline(), after: expansions, hasOrdinality: hasOrdinality)
    }
  }
}
