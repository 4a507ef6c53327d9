import Coding
import Expressions
import Values

extension FunctionLibrary {
  mutating func defineSystemFunctions() {
    typed("pg_typeof") { _, types, _ in
      .oid((types.first ?? .unknown).oid)
    }
    for (routine, isFirst) in [(Routine(name: "enum_first"), true), (Routine(name: "enum_last"), false)] {
      typed(routine) { _, types, context in
        let labels = types.first.flatMap { context.settings.names?.labels(of: $0.kind) } ?? []
        return (isFirst ? labels.first : labels.last).map { .oid($0.number) } ?? .null
      }
    }
    for name in ["enum_range_all", "enum_range_bounds"] {
      typed(Routine(name: name)) { values, types, context in
        let kind = types.first?.kind ?? .anyEnum
        var numbers = context.settings.names?.labels(of: kind).map(\.number) ?? []
        if values.count == 2 {
          if case .oid(let first) = values[0] { numbers.removeAll { $0 < first } }
          if case .oid(let last) = values[1] { numbers.removeAll { $0 > last } }
        }
        return .array(ArrayValue(numbers.map { .oid($0) }, of: kind))
      }
    }
    define(
      .record,
      .typed { (arguments, types, _) throws(SQLError) in
        let names = try arguments.argument(0).array().elements
        let fields = types.dropFirst().enumerated().map { place, type in
          var field = RecordValue.Field(name: "f\(place + 1)", type: type)
          if place < names.count, case .text(let name) = names[place] { field.name = name }
          return field
        }
        let record = RecordValue(Array(arguments.dropFirst().prefix(fields.count)), fields: fields)
        guard record.depth <= RecordValue.depthMax else {
          throw SQLError(.statementTooComplex, "rows lie in each other more than \(RecordValue.depthMax) deep")
        }
        return .record(record)
      })
    define(.field, .general { (arguments, _) throws(SQLError) in try field(arguments) })
    define(.domainViolation, .general { (arguments, _) throws(SQLError) in throw try violation(arguments, from: 0) })
    define(.domainRule, .general { (arguments, context) throws(SQLError) in try keepingRule(arguments, context) })
    define(.inHashPartition, .general { (arguments, _) throws(SQLError) in try PartitionHash.isInPartition(arguments) })
    define(
      .inIntegerSet,
      .binary { (value, members) throws(SQLError) in
        guard let set = IntegerSet(members) else { throw Datum.mismatch("bytea") }
        return .bool(set.members([try value.integer()])[0] == 1)
      })
    define(
      .routine,
      .general { (_, _) throws(SQLError) in
        throw SQLError(
          .featureNotSupported, "a default that calls a function with statements is not supported in this place",
          hint: "Call the function in an UPDATE.")
      })
    define(.withElements, .typed(calledWithElements))
    defineQueries()
    // Monitors ask for the age of the catalog's oldest ids, which are the first ones. Migrations order rows by the age of `xmin`,
    // and run on empty tables in a new database.
    for (name, first) in [("xid_age", UInt32(3)), ("mxid_age", 1)] {
      unary(Routine(name: name)) { (value) throws(SQLError) in
        if case .oid(let id) = value, id <= first { return .int4(id == first ? 0 : .max) }
        throw SQLError(
          .featureNotSupported, "the age of a transaction id is not supported",
          hint: "xmin tells whether a row has changed, not when. Order the rows by a column with a time.")
      }
    }
    define(.withFunctions, .general { (arguments, _) throws(SQLError) in try arguments.argument(0) })
    define(
      .partitionViolation,
      .general { (arguments, _) throws(SQLError) in
        var values: [String] = []
        for value in arguments.dropFirst() { values.append(value.isNull ? "null" : try value.string()) }
        throw SQLError(
          .checkViolation,
          "new row for relation \"\(try arguments.argument(0).string())\" violates partition constraint",
          detail: "Failing row contains (\(values.joined(separator: ", ")))."
        ).with(.outsidePartition)
      })
    define(
      .rowVersion,
      .general { (values, _) throws(SQLError) in
        var writer = ByteWriter()
        for value in values { writer.write(value) }
        let digest = try DigestAlgorithm.sha256(writer.bytes)
        // 0 to 2 have a meaning in PostgreSQL.
        return .oid(max(3, digest.prefix(4).reduce(UInt32(0)) { $0 << 8 | UInt32($1) }))
      })
    general("getdatabaseencoding") { _, _ in .text("UTF8") }
    unary("pg_size_pretty") { (a) throws(SQLError) in .text(sizeText(try a.integer())) }
    unary("pg_size_pretty_numeric") { (a) throws(SQLError) in
      let size = try a.numeric()
      guard size.isFinite else { return .text("\(size) PB") }
      if (try? size.truncated().toInt64()) == nil {
        return .text("\(try size.divided(by: Numeric(Int64(1) << 50)).rounded()) PB")
      }
      let isSmall = Numeric(-10_240) < size && size < Numeric(10_240)
      return .text(isSmall ? "\(size) bytes" : sizeText(try size.truncated().toInt64()))
    }
    unary("pg_size_bytes") { (a) throws(SQLError) in .int8(try size(of: try a.string())) }
    general("gen_random_uuid", 6428) { _, context in
      // RFC 4122, 4.4: version 4, variant 10.
      let (high, low) = (context.random(), context.random())
      return .uuid(UUIDValue(high: high & ~0xf000 | 0x4000, low: low & ~(3 << 62) | 1 << 63))
    }
  }
}

/// See `FunctionID.field`.
private func field(_ arguments: [Datum]) throws(SQLError) -> Datum {
  let place = Int(try arguments.argument(1).integer())
  guard case .record(let record) = try arguments.argument(0), record.fields.indices.contains(place),
    case .oid(record.fields[place].type.kind.oid) = try arguments.argument(2)
  else { throw SQLError(.datatypeMismatch, "a row value has other fields than the query expects") }
  return record.values[place]
}

private func violation(_ arguments: [Datum], from start: Int) throws(SQLError) -> SQLError {
  let name = try arguments.argument(start + 1)
  return .domainViolation(
    of: UInt32(truncatingIfNeeded: try arguments.argument(start).integer()),
    constraint: name.isNull ? nil : try name.string())
}

/// See `FunctionID.domainRule`.
private func keepingRule(_ arguments: [Datum], _ context: EvaluationContext) throws(SQLError) -> Datum {
  let value = try arguments.argument(0)
  var values = [value]
  if case .bool(true) = try arguments.argument(4) {
    values = if case .array(let array) = value { array.elements } else { [] }
  }
  guard case .bytes(let coded) = try arguments.argument(3), let isBroken = try? Expression(decodingStartOf: coded)
  else { throw SQLError(.invalidParameterValue, "the rule of a domain cannot be read") }
  for value in values {
    if case .bool(true) = try isBroken.evaluate(row: [value], context) { throw try violation(arguments, from: 1) }
  }
  return value
}

/// As PostgreSQL's `pg_size_pretty`: from 10 kB on in the next unit, rounded half away from zero.
private func sizeText(_ bytes: Int64) -> String {
  if bytes.magnitude < 10 * 1024 { return "\(bytes) bytes" }
  // Twice the size, so that half a unit is not lost.
  var doubled = bytes / 512
  let units = ["kB", "MB", "GB", "TB", "PB"]
  for (place, unit) in units.enumerated() {
    if doubled.magnitude < 20 * 1024 - 1 || place == units.count - 1 {
      return "\((doubled + (doubled < 0 ? -1 : 1)) / 2) \(unit)"
    }
    doubled /= 1024
  }
  return "\(bytes) bytes"
}

/// `10 kB` and the like in bytes.
private func size(of text: String) throws(SQLError) -> Int64 {
  var cursor = TextCursor(text)
  cursor.skipSpaces()
  let start = cursor.rest
  cursor.take { "0123456789.+-".utf8.contains($0) }
  var exponent = cursor
  if exponent.take(word: "e", ignoringCase: true), exponent.takeInteger() != nil { cursor = exponent }
  guard let value = Numeric(String(decoding: start[..<cursor.rest.startIndex], as: UTF8.self)) else {
    throw SQLError(.invalidParameterValue, "invalid size: \"\(text)\"")
  }
  let unit = String(decoding: cursor.rest.trimmingSpaces(), as: UTF8.self)
  let units = ["bytes": 0, "b": 0, "kb": 10, "mb": 20, "gb": 30, "tb": 40, "pb": 50]
  guard let shift = unit.isEmpty ? 0 : units[unit.asciiLowercased] else {
    throw SQLError(
      .invalidParameterValue, "invalid size: \"\(text)\"", detail: "Invalid size unit: \"\(unit)\".",
      hint: "Valid units are \"bytes\", \"B\", \"kB\", \"MB\", \"GB\", \"TB\", and \"PB\".")
  }
  return try value.multiplied(by: Numeric(Int64(1) << Int64(shift))).toInt64()
}

@Sendable
private func calledWithElements(_ values: [Datum], _ types: [SQLType], _ context: EvaluationContext) throws(SQLError)
  -> Datum
{
  guard values.count > 1, case .oid(let id) = values[0], let function = FunctionCatalog.function(FunctionID(id)),
    function.variadicType == .any, let last = types.last, let kind = last.kind.element
  else { throw SQLError(.internalError, "VARIADIC without a function or an array") }
  guard case .typed(let body)? = function.implementation else {
    throw .notImplemented("VARIADIC in a call of \(function.name)")
  }
  let array = values[values.count - 1]
  // Only `format` takes NULL for an empty list.
  if array.isNull, function.name != "format" { return .null }
  let elements = array.isNull ? [] : try array.array().elements
  let given = values.dropFirst().dropLast() + elements
  let givenTypes = types.dropFirst().dropLast() + elements.map { _ in SQLType(kind, last.modifier) }
  if function.isStrict, given.contains(where: \.isNull) { return .null }
  return try body(Array(given), Array(givenTypes), context)
}
