import Expressions
import Keys
import Schema
import Values

extension KeyPlan {
  /// The keys for one execution's parameters; nil where no row can match.
  /// - Parameter isSearch: whether the rows that are there are to be found before anything happens to them. A write to
  ///   named keys locks them all, also those that have no row: right for the few that the client named itself, but not for
  ///   what happens to lie in a span.
  package func selection(
    in table: TableDescriptor, _ context: EvaluationContext, isSearch: Bool = false
  ) throws(SQLError) -> KeySelection? {
    if isWhole, !skipsNulls { return table.allKeys }
    if !alternatives.isEmpty {
      var ranges: [KeyRange] = []
      for keys in alternatives {
        switch try keys.selection(in: table, context, isSearch: isSearch) {
        // The versions of a row lie behind its key, and a scan's range has to include them.
        case .points(let points): ranges += points.compactMap { KeyRange(prefix: $0) }
        case .ranges(let some): ranges += some
        case nil: break
        }
      }
      return ranges.isEmpty ? nil : .ranges(ranges.merged)
    }

    // One value for each column is the common case, and needs no product.
    if isPoints || rowBounds.isEmpty && !skipsNulls, !hasNull, candidates.allSatisfy(\.isOneValue) {
      var key: [Datum] = []
      key.reserveCapacity(candidates.count)
      for (index, candidate) in candidates.enumerated() {
        guard case .values(let values) = candidate,
          let value = try Self.value(of: values[0], for: table.typeOfKeyColumn(index), context)
        else { return nil }
        key.append(value)
      }
      if isPoints { return .points([try table.documentKey(keyValues: key)]) }
      guard let bounds = try bounds(in: table, context) else { return nil }
      let range = try table.keyRange(prefix: key, lower: bounds.lower, upper: bounds.upper)
      return range.isEmpty ? nil : .ranges([range])
    }

    if candidates.count(where: { $0.addresses != nil }) > 1 { return try selection(ofAddressesIn: table, context) }

    var prefixes: [[Datum]] = [[]]
    var spanCount = 1
    for (index, candidate) in candidates.enumerated() {
      let type = table.typeOfKeyColumn(index)
      var values: [Datum] = []
      switch candidate {
      case .values(let alternatives):
        for alternative in alternatives {
          if let value = try Self.value(of: alternative, for: type, context) { values.append(value) }
        }
      case .null: values = [.null]
      case .elements(let array):
        guard case .array(let array) = try array.evaluate(row: [], context) else { return nil }
        values = array.elements.compactMap { $0.isNull ? nil : $0.exactly(as: type) }
      case .span(let span):
        guard let integers = try span.values(context) else { return nil }
        spanCount = Self.product(spanCount, integers.count(atMost: IntegerSpan.countMax + 1))
        if spanCount > IntegerSpan.countMax { return table.allKeys }
        values = integers.compactMap { Datum.int8($0).exactly(as: type) }
      }
      if values.isEmpty { return nil }
      if Self.product(prefixes.count, values.count) > Self.selectionCountMax { return table.allKeys }
      var longer: [[Datum]] = []
      longer.reserveCapacity(prefixes.count * values.count)
      for prefix in prefixes { for value in values { longer.append(prefix + [value]) } }
      prefixes = longer
    }

    if isPoints, !(isSearch && hasSpan) {
      var keys: [[UInt8]] = []
      keys.reserveCapacity(prefixes.count)
      for prefix in prefixes { keys.append(try table.documentKey(keyValues: prefix)) }
      return .points(Self.sortedUnique(keys, sharedCount: table.sharedKeyByteCount))
    }
    guard let bounds = try bounds(in: table, context) else { return nil }
    var ranges: [KeyRange] = []
    for prefix in prefixes {
      var own = [try table.keyRange(prefix: prefix, lower: bounds.lower, upper: bounds.upper)]
      for excluded in try excludedRanges(behind: prefix, in: table, context) where !excluded.isEmpty {
        let sides = [
          KeyRange(lower: [], upper: excluded.lower), KeyRange(lower: excluded.upper, upper: KeyRange.everything.upper),
        ]
        own = sides.flatMap { own.intersection($0) }
      }
      ranges += own.filter { !$0.isEmpty }
    }
    return ranges.isEmpty ? nil : .ranges(Self.sortedUnique(ranges))
  }

  /// The columns of one `ctid` belong together, so each address has keys of its own.
  private func selection(ofAddressesIn table: TableDescriptor, _ context: EvaluationContext) throws(SQLError)
    -> KeySelection?
  {
    guard let addresses = candidates.lazy.compactMap(\.addresses).first,
      case .array(let list) = try addresses.evaluate(row: [], context)
    else { return nil }
    let places = candidates.indices.filter { candidates[$0].addresses?.isSame(as: addresses) == true }
    var keys = self
    var points: [[UInt8]] = []
    var ranges: [KeyRange] = []
    // Each call names the position of its column in the address, and the types of all columns.
    let calls = places.compactMap { place -> (place: Int, position: Int, types: [SQLType])? in
      guard case .elements(.call(_, let arguments, _)) = candidates[place],
        case .constant(.int4(let position), _) = arguments[1]
      else { return nil }
      return (place, Int(position), arguments.dropFirst(2).map(\.type))
    }
    for case .text(let address) in list.elements {
      guard let types = calls.first?.types, let key = RowAddress.key(of: address, types: types) else { continue }
      for call in calls { keys.candidates[call.place] = .values([.constant(key[call.position], types[call.position])]) }
      switch try keys.selection(in: table, context) {
      case .points(let own): points += own
      case .ranges(let own): ranges += own
      case nil: break
      }
    }
    if !ranges.isEmpty { return .ranges((ranges + points.compactMap { KeyRange(prefix: $0) }).merged) }
    return points.isEmpty ? nil : .points(Self.sortedUnique(points, sharedCount: table.sharedKeyByteCount))
  }

  /// The keys that tie with a row bound in their first columns, and lie on its wrong side in the next one.
  private func excludedRanges(
    behind prefix: [Datum], in table: TableDescriptor, _ context: EvaluationContext
  ) throws(SQLError) -> [KeyRange] {
    var excluded = skipsNulls ? [try table.keyRange(prefix: prefix + [.null], lower: nil, upper: nil)] : []
    for bound in rowBounds {
      var tied = prefix
      for expression in bound.values {
        let type = table.columns[table.primaryKey.columns[tied.count].column].type
        guard let value = try Self.value(of: expression, for: type, context) else { break }
        let end = KeyBound(value, isInclusive: false)
        excluded.append(
          try table.keyRange(prefix: tied, lower: bound.isLower ? nil : end, upper: bound.isLower ? end : nil))
        tied.append(value)
      }
    }
    return excluded
  }

  /// What is left to be tested of a filter whose parameters are known, for rows within the keys of `selection`: a bound says
  /// what its comparison does.
  package func rest(
    of filter: Expression?, in table: TableDescriptor, _ context: EvaluationContext
  ) throws(SQLError) -> Expression? {
    guard let filter, !lower.isEmpty || !upper.isEmpty, candidates.allSatisfy(\.isOneValue),
      let bounds = try bounds(in: table, context)
    else { return filter }
    let place = table.primaryKey.columns[candidates.count].column
    let type = table.columns[place].type
    guard KeyPlanner.hasExactKeys(type.kind) else { return filter }
    let rest = filter.conjuncts.filter { conjunct in
      guard case .call(let function, let operands, _) = conjunct, operands.count == 2,
        let comparison = Comparison(function), case .column(place, _) = operands[0],
        case .constant(let constant, let constantType) = operands[1],
        KeyPlanner.areComparable(type.kind, constantType.kind), !constant.isNull, let value = constant.exactly(as: type)
      else { return true }
      func order(_ bound: KeyBound) -> Int { Datum.compare(bound.value, value, as: type) }
      switch comparison {
      case .greaterOrEqual: return bounds.lower.map { order($0) < 0 } ?? true
      case .greater: return bounds.lower.map { order($0) < 0 || (order($0) == 0 && $0.isInclusive) } ?? true
      case .lessOrEqual: return bounds.upper.map { order($0) > 0 } ?? true
      case .less: return bounds.upper.map { order($0) > 0 || (order($0) == 0 && $0.isInclusive) } ?? true
      case .equal, .notEqual: return true
      }
    }
    return Expression.conjunction(rest)
  }

  /// The tightest of the bounds; nil where they allow nothing.
  private func bounds(
    in table: TableDescriptor, _ context: EvaluationContext
  ) throws(SQLError) -> (lower: KeyBound?, upper: KeyBound?)? {
    guard !lower.isEmpty || !upper.isEmpty, candidates.count < table.primaryKey.columns.count else { return (nil, nil) }
    let type = table.typeOfKeyColumn(candidates.count)
    var (lowest, highest): (KeyBound?, KeyBound?) = (nil, nil)
    for bound in lower {
      let datum = try bound.value.evaluate(row: [], context)
      if datum.isNull { return nil }
      // A bound that the column's type cannot hold is left to the filter.
      guard let value = datum.exactly(as: type) else { continue }
      let order = lowest.map { Datum.compare(value, $0.value, as: type) } ?? 1
      if order > 0 || (order == 0 && !bound.isInclusive) { lowest = KeyBound(value, isInclusive: bound.isInclusive) }
    }
    for bound in upper {
      let datum = try bound.value.evaluate(row: [], context)
      if datum.isNull, case .call(.prefixEnd, _, _) = bound.value { continue }
      if datum.isNull { return nil }
      guard let value = datum.exactly(as: type) else { continue }
      let order = highest.map { Datum.compare(value, $0.value, as: type) } ?? -1
      if order < 0 || (order == 0 && !bound.isInclusive) { highest = KeyBound(value, isInclusive: bound.isInclusive) }
    }
    return (lowest, highest)
  }

  /// A candidate's value as the column holds it; nil where no row's column can equal it.
  private static func value(
    of expression: Expression, for type: SQLType, _ context: EvaluationContext
  ) throws(SQLError) -> Datum? {
    let datum: Datum
    switch expression {
    case .constant(let value, _): datum = value
    case .parameter(let index, _) where index < context.parameters.count && !context.parameters[index].isNull:
      datum = context.parameters[index]
    default: datum = try expression.evaluate(row: [], context)
    }
    return datum.isNull ? nil : datum.exactly(as: type)
  }

  private static func sortedUnique(_ keys: [[UInt8]], sharedCount: Int) -> [[UInt8]] {
    var unique: [[UInt8]] = []
    unique.reserveCapacity(keys.count)
    for place in KeyOrder.places(of: keys, sharedCount: sharedCount) where unique.last != keys[place] {
      unique.append(keys[place])
    }
    return unique
  }

  private static func sortedUnique(_ ranges: [KeyRange]) -> [KeyRange] {
    var unique: [KeyRange] = []
    for range in ranges.sorted(by: { KeyRange.isLess($0.lower, $1.lower) }) where unique.last != range {
      unique.append(range)
    }
    return unique
  }
}

extension Datum {
  /// The same value as a column of this type holds it; nil where the type cannot hold it exactly.
  package func exactly(as type: SQLType) -> Datum? {
    switch (self, type.kind) {
    case (.int2(let value), .int4): .int4(Int32(value))
    case (.int2(let value), .int8): .int8(Int64(value))
    case (.int4(let value), .int2): Int16(exactly: value).map { .int2($0) }
    case (.int4(let value), .int8): .int8(Int64(value))
    case (.int8(let value), .int2): Int16(exactly: value).map { .int2($0) }
    case (.int8(let value), .int4): Int32(exactly: value).map { .int4($0) }
    case (.text(let value), .char):
      try? Datum.text(value.trimmingTrailingBlanks).applyingModifier(of: type, explicitCast: false)
    default: self
    }
  }
}

extension String {
  fileprivate var trimmingTrailingBlanks: String {
    var bytes = utf8[...]
    while bytes.last == 0x20 { bytes = bytes.dropLast() }
    return String(Substring(bytes))
  }
}
