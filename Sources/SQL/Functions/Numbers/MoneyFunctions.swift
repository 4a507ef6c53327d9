import Expressions
import Values

extension FunctionLibrary {
  /// Arithmetic on `money`, which is a number of cents.
  mutating func defineMoneyFunctions() {
    binary("cash_pl") { (a, b) throws(SQLError) in try cents(Int128(try a.integer()) + Int128(try b.integer())) }
    binary("cash_mi") { (a, b) throws(SQLError) in try cents(Int128(try a.integer()) - Int128(try b.integer())) }
    for type in ["int2", "int4", "int8"] {
      binary(Routine(name: "cash_mul_\(type)"), Routine(name: "\(type)_mul_cash")) { (a, b) throws(SQLError) in
        try cents(Int128(try a.integer()) * Int128(try b.integer()))
      }
      binary(Routine(name: "cash_div_\(type)")) { (a, b) throws(SQLError) in
        guard try b.integer() != 0 else { throw noDivisor }
        return try cents(Int128(try a.integer()) / Int128(try b.integer()))
      }
    }
    for type in ["flt4", "flt8"] {
      binary(Routine(name: "cash_mul_\(type)")) { (a, b) throws(SQLError) in
        try cents(rounding: Double(try a.integer()) * b.double())
      }
      binary(Routine(name: "\(type)_mul_cash")) { (a, b) throws(SQLError) in
        try cents(rounding: Double(try b.integer()) * a.double())
      }
      binary(Routine(name: "cash_div_\(type)")) { (a, b) throws(SQLError) in
        guard try b.double() != 0 else { throw noDivisor }
        return try cents(rounding: Double(try a.integer()) / b.double())
      }
    }
    binary("cash_div_cash") { (a, b) throws(SQLError) in
      guard try b.integer() != 0 else { throw noDivisor }
      return .float8(Double(try a.integer()) / Double(try b.integer()))
    }
    binary("cash_cmp", "pg_lsn_cmp", "xid8cmp", "bttidcmp") { a, b in .int4(Int32(Datum.compare(a, b))) }
    binary("cashlarger", "pg_lsn_larger", "xid8_larger", "tidlarger") { a, b in Datum.compare(a, b) > 0 ? a : b }
    binary("cashsmaller", "pg_lsn_smaller", "xid8_smaller", "tidsmaller") { a, b in Datum.compare(a, b) < 0 ? a : b }
  }

  /// Arithmetic on `pg_lsn`.
  mutating func defineLogPositions() {
    binary("pg_lsn_mi", "pg_wal_lsn_diff") { (a, b) throws(SQLError) in
      .numeric(try a.offset().subtracting(try b.offset()))
    }
    binary("pg_lsn_pli", 5023) { (a, b) throws(SQLError) in try logPosition(try a.offset().adding(try b.offset())) }
    binary("pg_lsn_mii") { (a, b) throws(SQLError) in try logPosition(try a.offset().subtracting(try b.offset())) }
    unary("numeric_pg_lsn") { (a) throws(SQLError) in try logPosition(try a.numeric()) }
  }
}

private let noDivisor = SQLError(.divisionByZero, "division by zero")
private let moneyOutOfRange = SQLError(.numericValueOutOfRange, "money out of range")

private func cents(_ value: Int128) throws(SQLError) -> Datum {
  guard let narrow = Int64(exactly: value) else { throw moneyOutOfRange }
  return .int8(narrow)
}

private func cents(rounding value: Double) throws(SQLError) -> Datum {
  guard let narrow = Int64(exactly: value.rounded(.toNearestOrEven)) else { throw moneyOutOfRange }
  return .int8(narrow)
}

private func logPosition(_ offset: Numeric) throws(SQLError) -> Datum {
  guard offset.isFinite else { throw SQLError(.featureNotSupported, "cannot convert \(offset) to pg_lsn") }
  guard let value = UInt64(offset.rounded().description) else {
    throw SQLError(.invalidParameterValue, "pg_lsn out of range")
  }
  return .bytes(value.held)
}

extension Datum {
  /// A position in a log, or a number of bytes.
  fileprivate func offset() throws(SQLError) -> Numeric {
    guard case .bytes(let held) = self else { return try numeric() }
    return Numeric(Int128(UInt64(held: held)))
  }
}
