import Values

/// What a binary operator on integers computes.
package enum IntegerOperation: String, Sendable {
  case add = "+"
  case subtract = "-"
  case multiply = "*"
  case divide = "/"
  case remainder = "%"
  case and = "&"
  case or = "|"
  case xor = "#"
  case shiftLeft = "<<"
  case shiftRight = ">>"
}

/// An integer type, by its bytes.
package enum IntegerWidth: UInt8, Sendable {
  case two = 2
  case four = 4
  case eight = 8

  package init?(_ type: TypeKind) {
    switch type.representation {
    case .int2: self = .two
    case .int4: self = .four
    case .int8 where type != .money: self = .eight
    default: return nil
    }
  }

  package var outOfRange: SQLError {
    switch self {
    case .two: SQLError(.numericValueOutOfRange, "smallint out of range")
    case .four: SQLError(.numericValueOutOfRange, "integer out of range")
    case .eight: SQLError(.numericValueOutOfRange, "bigint out of range")
    }
  }

  /// The value, if this width holds it.
  @inline(__always)
  package func checked(_ value: Int64) throws(SQLError) -> Int64 {
    switch self {
    case .four: if value != Int64(Int32(truncatingIfNeeded: value)) { throw outOfRange }
    case .two: if value != Int64(Int16(truncatingIfNeeded: value)) { throw outOfRange }
    case .eight: break
    }
    return value
  }

  /// Boxes a value that has been checked.
  @inline(__always)
  package func datum(_ value: Int64) -> Datum {
    switch self {
    case .two: .int2(Int16(truncatingIfNeeded: value))
    case .four: .int4(Int32(truncatingIfNeeded: value))
    case .eight: .int8(value)
    }
  }
}

extension SQLError {
  static let divisionByZero = SQLError(.divisionByZero, "division by zero")
}

extension IntegerOperation {
  /// The result in a width, from operands that fit it.
  /// - Throws: 22003 where it does not fit, 22012 for a zero divisor.
  @inline(__always)
  package func apply(_ a: Int64, _ b: Int64, width: IntegerWidth) throws(SQLError) -> Int64 {
    switch self {
    case .add: return try width.checked(a.addingReportingOverflow(b), width)
    case .subtract: return try width.checked(a.subtractingReportingOverflow(b), width)
    case .multiply: return try width.checked(a.multipliedReportingOverflow(by: b), width)
    case .divide:
      if b == 0 { throw .divisionByZero }
      return try width.checked(a.dividedReportingOverflow(by: b), width)
    case .remainder:
      if b == 0 { throw .divisionByZero }
      return b == -1 ? 0 : a % b
    case .and: return a & b
    case .or: return a | b
    case .xor: return a ^ b
    case .shiftLeft: return shifted(a, by: b, width: width, left: true)
    case .shiftRight: return shifted(a, by: b, width: width, left: false)
    }
  }

  /// Shift counts wrap at the width, as the processors that PostgreSQL runs on do it (32 bits for smallint).
  private func shifted(_ a: Int64, by count: Int64, width: IntegerWidth, left: Bool) -> Int64 {
    switch width {
    case .eight: return left ? a &<< (count & 63) : a &>> (count & 63)
    case .four:
      let value = Int32(truncatingIfNeeded: a)
      return Int64(left ? value &<< Int32(count & 31) : value &>> Int32(count & 31))
    case .two:
      let value = Int32(truncatingIfNeeded: a)
      return Int64(Int16(truncatingIfNeeded: left ? value &<< Int32(count & 31) : value &>> Int32(count & 31)))
    }
  }
}

extension IntegerWidth {
  @inline(__always)
  fileprivate func checked(_ result: (partialValue: Int64, overflow: Bool), _ width: IntegerWidth) throws(SQLError)
    -> Int64
  {
    if result.overflow { throw outOfRange }
    return try checked(result.partialValue)
  }
}
