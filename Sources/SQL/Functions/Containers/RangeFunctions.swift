import Expressions
import Values

extension FunctionLibrary {
  /// Functions and operators on ranges (PostgreSQL manual, 9.20).
  mutating func defineRangeFunctions() {
    defineRangeMakers()
    defineRangeTests()
    defineMultirangeFunctions()
    unary("range_lower") { (a) throws(SQLError) in try a.range().lower?.value ?? .null }
    unary("range_upper") { (a) throws(SQLError) in try a.range().upper?.value ?? .null }
    func combined(
      _ routine: Routine, _ body: @escaping @Sendable (RangeValue, RangeValue) throws(SQLError) -> RangeValue
    ) {
      binary(routine) { (a, b) throws(SQLError) in .range(try body(try a.range(), try b.range())) }
    }
    combined("range_union") { (a, b) throws(SQLError) in try a.union(b) }
    combined("range_intersect") { (a, b) throws(SQLError) in try a.intersection(b) }
    combined("range_minus") { (a, b) throws(SQLError) in try a.subtracting(b) }
    combined("range_merge") { (a, b) throws(SQLError) in try a.merged(with: b) }
  }

  /// `int4range(1, 5)` and `int4range(1, 5, '[]')`, and their like: NULL is no bound.
  private mutating func defineRangeMakers() {
    for routine: Routine in ["range_constructor2", "range_constructor3"] {
      typed(routine) { (arguments, types, _) throws(SQLError) in try made(arguments, types, keepsBounds: false) }
    }
    define(
      .ownRange, .typed { (arguments, types, _) throws(SQLError) in try made(arguments, types, keepsBounds: true) })
  }

  private mutating func defineRangeTests() {
    func test(_ routine: Routine, _ body: @escaping @Sendable (RangeValue) -> Bool) {
      unary(routine) { (a) throws(SQLError) in .bool(body(try a.range())) }
    }
    test("range_empty") { $0.isEmpty }
    test("range_lower_inc") { $0.lower?.isInclusive ?? false }
    test("range_upper_inc") { $0.upper?.isInclusive ?? false }
    test("range_lower_inf") { !$0.isEmpty && $0.lower == nil }
    test("range_upper_inf") { !$0.isEmpty && $0.upper == nil }
    func relation(_ routine: Routine, _ body: @escaping @Sendable (RangeValue, RangeValue) -> Bool) {
      binary(routine) { (a, b) throws(SQLError) in .bool(body(try a.range(), try b.range())) }
    }
    relation("range_contains") { $0.contains($1) }
    relation("range_contained_by") { $1.contains($0) }
    relation("range_overlaps") { $0.overlaps($1) }
    relation("range_adjacent") { $0.isAdjacent(to: $1) }
    relation("range_before") { $0.isBefore($1) }
    relation("range_after") { $1.isBefore($0) }
    relation("range_overleft") { $0.endsWithin($1) }
    relation("range_overright") { $0.beginsWithin($1) }
    binary("range_contains_elem") { (a, b) throws(SQLError) in .bool(try a.range().contains(b)) }
    binary("elem_contained_by_range") { (a, b) throws(SQLError) in .bool(try b.range().contains(a)) }
  }
}

private func made(_ arguments: [Datum], _ types: [SQLType], keepsBounds: Bool) throws(SQLError) -> Datum {
  guard let subtype = types.first?.kind, keepsBounds ? TypeKind.ownSubtypes.contains(subtype) : subtype.range != nil
  else { throw SQLError(.datatypeMismatch, "there is no range of such bounds") }
  var flags = "[)"
  if arguments.count > 2 {
    guard !arguments[2].isNull else { throw SQLError("22000", "range constructor flags argument must not be null") }
    flags = try arguments[2].string()
  }
  guard ["[]", "[)", "(]", "()"].contains(flags) else {
    throw SQLError(
      .syntaxError, "invalid range bound flags", hint: "Valid values are \"[]\", \"[)\", \"(]\", and \"()\".")
  }
  func bound(_ value: Datum, isInclusive: Bool) -> RangeValue.Bound? {
    value.isNull ? nil : RangeValue.Bound(value, isInclusive: isInclusive)
  }
  return .range(
    try .made(
      of: subtype, from: bound(try arguments.argument(0), isInclusive: flags.hasPrefix("[")),
      to: bound(try arguments.argument(1), isInclusive: flags.hasSuffix("]")), keepsBounds: keepsBounds))
}
