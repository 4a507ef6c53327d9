import Coding
import Values

// The binary form of expressions: a tag byte, the node's own fields, its operands. Pipelines, which travel by
// themselves, begin with a version. Functions go by number, so a node decodes calls that it does not know, and
// refuses them when they are evaluated.

extension ByteWriter {
  package mutating func write(_ expression: Expression) {
    switch expression {
    case .constant(let datum, let type):
      write(UInt8(1))
      write(datum)
      write(type)
    case .column(let index, let type):
      write(UInt8(2))
      writeCount(index)
      write(type)
    case .parameter(let index, let type):
      write(UInt8(3))
      writeCount(index)
      write(type)
    case .call(let id, let arguments, let type):
      write(UInt8(4))
      writeVarint(UInt64(id.rawValue))
      write(arguments)
      write(type)
    case .cast(let operand, let type, let isExplicit):
      write(UInt8(5))
      write(operand)
      write(type)
      write(isExplicit)
    case .and(let operands):
      write(UInt8(6))
      write(operands)
    case .or(let operands):
      write(UInt8(7))
      write(operands)
    case .not(let operand):
      write(UInt8(8))
      write(operand)
    case .isNull(let operand):
      write(UInt8(9))
      write(operand)
    case .isBool(let operand, let expected):
      write(UInt8(10))
      write(operand)
      write(expected)
    case .isDistinct(let left, let right):
      write(UInt8(11))
      write(left)
      write(right)
    case .when(let clauses, let otherwise, let type):
      write(UInt8(12))
      writeArray(clauses) { writer, clause in
        writer.write(clause.condition)
        writer.write(clause.result)
      }
      writeOptional(otherwise) { $0.write($1) }
      write(type)
    case .coalesce(let operands, let type):
      write(UInt8(13))
      write(operands)
      write(type)
    case .greatest(let operands, let type):
      write(UInt8(14))
      write(operands)
      write(type)
    case .least(let operands, let type):
      write(UInt8(15))
      write(operands)
      write(type)
    case .inList(let operand, let elements):
      write(UInt8(16))
      write(operand)
      write(elements)
    case .quantified(let id, let operand, let array, let isAll):
      write(UInt8(17))
      writeVarint(UInt64(id.rawValue))
      write(operand)
      write(array)
      write(isAll)
    case .inSession(let session, let operand):
      write(UInt8(18))
      write(session, describing: operand.ownTypes)
      write(operand)
    // The binder compares expressions by their bytes. No reader accepts these.
    case .placeholder(let own, let type):
      write(UInt8(0))
      write(own)
      write(type)
    }
  }

  private mutating func write(_ placeholder: Placeholder) {
    let (kind, number): (UInt8, Int) =
      switch placeholder {
      case .subquery(let number): (1, number)
      case .subqueryColumn(let number): (2, number)
      case .window(let number): (3, number)
      case .setCall(let number): (4, number)
      case .groupKey(let number): (5, number)
      case .aggregate(let number): (6, number)
      }
    write(kind)
    writeCount(number)
  }

  package mutating func write(_ expressions: [Expression]) { writeArray(expressions) { $0.write($1) } }

  /// The times, then the settings as `SET` takes them. Of the names of catalog objects only the labels and fields of some types go
  /// along.
  mutating func write(_ session: SessionContext, describing types: Set<SQLType>) {
    writeSigned(session.statementTime)
    writeSigned(session.transactionTime)
    write(session.settings.dateStyleName)
    write(session.settings.intervalStyleName)
    write(session.settings.timeZone.name)
    writeSigned(Int64(session.settings.extraFloatDigits))
    let search = session.settings.search
    let flags: UInt8 = (session.settings.byteaOutput == .escape ? 1 : 0) | (search == SearchSettings() ? 0 : 16)
    write(flags | (session.isFixed ? 32 : 0) | (session.settings.dialect == .postgres18 ? 64 : 0))
    if search != SearchSettings() {
      writeFixed(search.configurationOID)
      for limit in [search.similarity, search.wordSimilarity, search.strictWordSimilarity] {
        writeFixed(limit.bitPattern)
      }
    }
    let names = session.settings.names
    var (left, described): ([SQLType], [UInt32: SQLType]) = (Array(types), [:])
    while let type = left.popLast() {
      guard let object = type.ownObject, described.updateValue(type, forKey: object) == nil else { continue }
      left += type.composite.flatMap { names?.fields(of: $0) }?.map(\.type) ?? []
    }
    writeArray(described.sorted { $0.key < $1.key }) { writer, entry in
      let kind = entry.value.kind.element ?? entry.value.kind
      writer.write(kind)
      if kind == .record {
        writer.writeVarint(UInt64(entry.key))
        return writer.writeArray(names?.fields(of: entry.key) ?? []) { writer, field in
          writer.write(field.name)
          writer.write(field.type)
        }
      }
      writer.writeArray(names?.labels(of: kind) ?? []) { writer, label in
        writer.writeVarint(UInt64(label.number))
        writer.write(label.name)
      }
    }
  }
}

extension ByteReader {
  /// - Throws: `malformed` for what `write` never produces, and for operands that nest deeper than evaluation goes.
  package mutating func readExpression() throws(CodingError) -> Expression {
    try readExpression(depth: 0)
  }

  package mutating func readExpressions() throws(CodingError) -> [Expression] { try readExpressions(depth: 0) }

  private mutating func readExpressions(depth: Int) throws(CodingError) -> [Expression] {
    try readArray { (reader) throws(CodingError) in try reader.readExpression(depth: depth) }
  }

  private mutating func readExpression(depth: Int) throws(CodingError) -> Expression {
    guard depth < Expression.depthMax else { throw .malformed(what: "expression depth") }
    let depth = depth + 1
    switch try readByte() {
    case 1:
      let (value, type) = (try readDatum(), try readType())
      let namesObject = renumbering != nil && (type.kind.element ?? type.kind).namesObject
      return .constant(namesObject ? renumbered(value) : value, type)
    case 2: return .column(try readPosition(), try readType())
    case 3: return .parameter(try readPosition(), try readType())
    case 4:
      guard let id = UInt32(exactly: try readVarint()) else { throw .malformed(what: "function id") }
      var operands = try readExpressions(depth: depth)
      if renumbering != nil { try renumber(&operands, of: FunctionID(id)) }
      let type = try readType()
      // The last operand repeats the field's type.
      if renumbering != nil, FunctionID(id) == .field, operands.count == 3 {
        operands[2] = .constant(.oid(type.kind.oid), .oid)
      }
      return .call(FunctionID(id), operands, type)
    case 5:
      return .cast(try readExpression(depth: depth), to: try readType(), isExplicit: try readBool())
    case 6: return .and(try readExpressions(depth: depth))
    case 7: return .or(try readExpressions(depth: depth))
    case 8: return .not(try readExpression(depth: depth))
    case 9: return .isNull(try readExpression(depth: depth))
    case 10: return .isBool(try readExpression(depth: depth), expected: try readBool())
    case 11: return .isDistinct(try readExpression(depth: depth), try readExpression(depth: depth))
    case 12:
      let clauses = try readArray(minimumSize: 2) { (reader) throws(CodingError) in
        WhenClause(
          condition: try reader.readExpression(depth: depth), result: try reader.readExpression(depth: depth))
      }
      let otherwise = try readOptional { (reader) throws(CodingError) in try reader.readExpression(depth: depth) }
      return .when(clauses, otherwise: otherwise, try readType())
    case 13: return .coalesce(try readExpressions(depth: depth), try readType())
    case 14: return .greatest(try readExpressions(depth: depth), try readType())
    case 15: return .least(try readExpressions(depth: depth), try readType())
    case 16: return .inList(try readExpression(depth: depth), try readExpressions(depth: depth))
    case 17:
      guard let id = UInt32(exactly: try readVarint()) else { throw .malformed(what: "function id") }
      return .quantified(
        FunctionID(id), try readExpression(depth: depth), try readExpression(depth: depth), isAll: try readBool())
    case 18: return .inSession(try readSessionContext(), try readExpression(depth: depth))
    default: throw .malformed(what: "expression tag")
    }
  }

  private func renumbered(_ value: Datum) -> Datum {
    switch value {
    case .oid(let id): .oid(renumbering?.oid(id) ?? id)
    case .array(let array):
      .array(ArrayValue(array.elements.map(renumbered), of: array.elementType, dimensions: array.dimensions))
    default: value
    }
  }

  /// Some functions that the binder calls take objects as plain numbers.
  private func renumber(_ operands: inout [Expression], of function: FunctionID) throws(CodingError) {
    for place in operands.indices {
      guard case .constant(var value, let type) = operands[place] else { continue }
      switch (function, place, value) {
      case (.withFunctions, 1..., _), (.routine, 0, _), (.domainViolation, 0, _), (.domainRule, 1, _):
        value = renumbered(value)
      case (.domainRule, 3, .bytes(let test)):
        var (reader, writer) = (ByteReader(test), ByteWriter())
        reader.renumbering = renumbering
        writer.write(try reader.readExpression())
        value = .bytes(writer.bytes)
      default: continue
      }
      operands[place] = .constant(value, type)
    }
  }

  /// A type whose modifier is one that the type can have.
  mutating func readType() throws(CodingError) -> SQLType {
    let type = try readSQLType()
    let isPossible =
      switch (type.kind.element ?? type.kind, type.modifier) {
      case (_, .none), (.record, .composite), (.interval, .fields), (.bit, .length), (.varbit, .length): true
      case (.vector, .length), (.halfvec, .length), (.sparsevec, .length): true
      case (.geometry, .length), (.geography, .length): true
      case (.varchar, .length(let length)), (.char, .length(let length)): length >= 1
      case (.numeric, .precisionScale(let precision, let scale)):
        (1...1000).contains(precision) && (-1000...1000).contains(scale)
      case (.time, .fraction(let digits)), (.timeTZ, .fraction(let digits)), (.timestamp, .fraction(let digits)),
        (.timestampTZ, .fraction(let digits)), (.interval, .fraction(let digits)):
        (0...6).contains(digits)
      default: false
      }
    guard isPossible else { throw .malformed(what: "type modifier") }
    return type
  }

  /// A column, parameter or sort position: small enough to add one to.
  mutating func readPosition() throws(CodingError) -> Int {
    let value = try readVarint()
    guard value < 1 << 31 else { throw .malformed(what: "position") }
    return Int(value)
  }

  mutating func readSessionContext() throws(CodingError) -> SessionContext {
    let (statementTime, transactionTime) = (try readSigned(), try readSigned())
    var settings = FormatSettings.standard
    guard settings.setDateStyle(try readString()), settings.setIntervalStyle(try readString()),
      let zone = TimeZoneRule(named: try readString()), case let digits = try readSigned(), (-15...3).contains(digits)
    else { throw .malformed(what: "session settings") }
    settings.timeZone = zone
    settings.extraFloatDigits = Int(digits)
    let flags = try readByte()
    guard flags & ~113 == 0 else { throw .malformed(what: "session settings") }
    settings.byteaOutput = flags & 1 != 0 ? .escape : .hex
    settings.dialect = flags & 64 != 0 ? .postgres18 : .postgres15
    if flags & 16 != 0 {
      settings.search.configurationOID = try readFixed()
      settings.search.similarity = Double(bitPattern: try readFixed())
      settings.search.wordSimilarity = Double(bitPattern: try readFixed())
      settings.search.strictWordSimilarity = Double(bitPattern: try readFixed())
    }
    var labels: [TypeKind: [EnumerationLabel]] = [:]
    var composites: [UInt32: [RecordValue.Field]] = [:]
    for _ in 0..<(try readCount(minimumSize: 2)) {
      let kind = try readTypeKind()
      if kind == .record {
        let object = UInt32(truncatingIfNeeded: try readVarint())
        composites[object] = try readArray(minimumSize: 3) { reader throws(CodingError) in
          RecordValue.Field(name: try reader.readString(), type: try reader.readSQLType())
        }
        continue
      }
      labels[kind] = try readArray(minimumSize: 2) { reader throws(CodingError) in
        EnumerationLabel(number: UInt32(truncatingIfNeeded: try reader.readVarint()), name: try reader.readString())
      }
    }
    if flags & 32 != 0 { return SessionContext(fixing: settings, labels: labels.filter { !$0.value.isEmpty }) }
    if !labels.isEmpty || !composites.isEmpty {
      settings.names = ObjectNames(EnumerationLabels(labels, composites: composites))
    }
    return SessionContext(statementTime: statementTime, transactionTime: transactionTime, settings: settings)
  }
}

extension Expression: Coded {
  public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readExpression() }
  public func write(to writer: inout ByteWriter) { writer.write(self) }
}
