import Coding
import Expressions
import Schema
import Syntax
import Values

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
