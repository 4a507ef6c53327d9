import Expressions
import Values

extension FunctionLibrary {
  /// Functions and operators on multiranges (PostgreSQL manual, 9.20). A range among their operands counts as a multirange.
  mutating func defineMultirangeFunctions() {
    general("multirange_constructor0") { (_, _) throws(SQLError) in try Multirange([RangeValue]()).datum }
    typed("multirange_constructor1") { (arguments, _, _) throws(SQLError) in
      try Multirange(try arguments.argument(0)).datum
    }
    unary("multirange_constructor2") { (a) throws(SQLError) in
      let parts = try a.array()
      guard parts.dimensions.count <= 1 else {
        throw SQLError(.cardinalityViolation, "multiranges cannot be constructed from multidimensional arrays")
      }
      if parts.elements.contains(where: \.isNull) {
        throw SQLError("22004", "multirange values cannot contain null members")
      }
      return try Multirange(try parts.elements.map { part throws(SQLError) in try part.range() }).datum
    }
    rows("multirange_unnest") { (values, _, _) throws(SQLError) in
      FunctionRows(column: try Multirange(try values.argument(0)).ranges.map { .range($0) })
    }
    typed("range_merge_from_multirange") { (arguments, types, _) throws(SQLError) in
      let subtype = types.first?.kind.rangeOfParts?.rangeSubtype ?? .int4
      return .range(try Multirange(try arguments.argument(0)).span() ?? RangeValue(emptyOf: subtype))
    }
    binary("multirange_cmp") { a, b in .int4(Int32(Datum.compare(a, b).signum())) }
    binary("multirange_union") { (a, b) throws(SQLError) in
      try Multirange(try Multirange(a).ranges + Multirange(b).ranges).datum
    }
    binary("multirange_intersect") { (a, b) throws(SQLError) in try Multirange(a).intersection(Multirange(b)).datum }
    binary("multirange_minus") { (a, b) throws(SQLError) in try Multirange(a).subtracting(Multirange(b)).datum }
    defineMultirangeEnds()
    defineMultirangeRelations()
  }

  private mutating func defineMultirangeEnds() {
    func ends(_ routine: Routine, _ body: @escaping @Sendable (RangeValue?) -> Datum) {
      unary(routine) { (a) throws(SQLError) in body(try Multirange(a).span()) }
    }
    ends("multirange_empty") { .bool($0 == nil) }
    ends("multirange_lower") { $0?.lower?.value ?? .null }
    ends("multirange_upper") { $0?.upper?.value ?? .null }
    ends("multirange_lower_inc") { .bool($0?.lower?.isInclusive ?? false) }
    ends("multirange_upper_inc") { .bool($0?.upper?.isInclusive ?? false) }
    ends("multirange_lower_inf") { .bool($0 != nil && $0?.lower == nil) }
    ends("multirange_upper_inf") { .bool($0 != nil && $0?.upper == nil) }
  }

  private mutating func defineMultirangeRelations() {
    func relation(_ name: String, _ body: @escaping @Sendable (Multirange, Multirange) throws(SQLError) -> Bool) {
      for (left, right) in [("multirange", "multirange"), ("multirange", "range"), ("range", "multirange")] {
        binary(Routine(name: "\(left)_\(name)_\(right)")) { (a, b) throws(SQLError) in
          .bool(try body(try Multirange(a), try Multirange(b)))
        }
      }
    }
    func ofSpans(_ name: String, _ body: @escaping @Sendable (RangeValue, RangeValue) -> Bool) {
      relation(name) { (a, b) throws(SQLError) in
        guard let first = try a.span(), let second = try b.span() else { return false }
        return body(first, second)
      }
    }
    relation("contains") { $0.contains($1) }
    relation("contained_by") { $1.contains($0) }
    relation("overlaps") { (a, b) throws(SQLError) in try !a.intersection(b).ranges.isEmpty }
    ofSpans("adjacent") { $0.isAdjacent(to: $1) }
    ofSpans("before") { $0.isBefore($1) }
    ofSpans("after") { $1.isBefore($0) }
    ofSpans("overleft") { $0.endsWithin($1) }
    ofSpans("overright") { $0.beginsWithin($1) }
    binary("multirange_contains_elem") { (a, b) throws(SQLError) in
      .bool(try Multirange(a).ranges.contains { $0.contains(b) })
    }
    binary("elem_contained_by_multirange") { (a, b) throws(SQLError) in
      .bool(try Multirange(b).ranges.contains { $0.contains(a) })
    }
  }
}
