import Values

extension Accumulator {
  /// The aggregate's result.
  /// - Throws: 22003 where it is beyond the result type's range.
  func finish(_ kind: AggregateKind, result: SQLType) throws(SQLError) -> Datum {
    switch self {
    case .count(let count): return .int8(count)
    case .integers(let sum, let count):
      if count == 0 { return .null }
      if kind == .average { return .numeric(try Numeric(sum).divided(by: Numeric(count))) }
      if result.kind == .numeric { return .numeric(Numeric(sum)) }
      guard let narrow = Int64(exactly: sum) else { throw IntegerWidth.eight.outOfRange }
      return .int8(narrow)
    case .numerics(let sum, let count):
      if count == 0 { return .null }
      return .numeric(kind == .average ? try sum.divided(by: Numeric(count)) : sum)
    case .single(let sum): return sum.map { .float4($0) } ?? .null
    case .double(let sum): return sum.map { .float8($0) } ?? .null
    case .intervals(let sum, let count):
      if count == 0 { return .null }
      return .interval(kind == .average ? try sum.divided(by: Double(count)) : sum)
    case .extreme(let best): return best
    case .truth(let value): return value.map { .bool($0) } ?? .null
    case .bits(let bits):
      guard let bits else { return .null }
      return (IntegerWidth(result.kind) ?? .eight).datum(bits)
    case .text(let bytes, let firstDelimiter):
      guard let bytes else { return .null }
      let body = bytes.dropFirst(firstDelimiter)
      return result.kind == .bytea ? .bytes(Array(body)) : .text(String(decoding: body, as: UTF8.self))
    case .elements(let values): return try Accumulator.collected(values, kind, result)
    case .moments(let count, let sum, let squares):
      guard case .variance(let isSample, let isRoot) = kind else { return .null }
      return try Accumulator.variance(count, sum, squares, isSample: isSample, isRoot: isRoot)
    case .floatMoments(let count, let sum, let squares):
      if kind == .average { return count == 0 ? .null : .float8(sum / count) }
      guard case .variance(let isSample, let isRoot) = kind else { return .null }
      if count == 0 || isSample && count == 1 { return .null }
      let variance = squares / (isSample ? count - 1 : count)
      return .float8(isRoot ? variance.squareRoot() : variance)
    case .vectors(let sum): return try sum.result(of: kind, as: result.kind)
    case .pairMoments(let moments):
      guard case .pairs(let statistic) = kind else { return .null }
      if statistic == .count { return .int8(Int64(exactly: moments.count) ?? 0) }
      return moments.value(of: statistic).map { .float8($0) } ?? .null
    }
  }

  /// Whether an array can become a row of another one.
  static func requireNestable(_ value: Datum) throws(SQLError) {
    if value.isNull { throw SQLError(SQLState(code: "22004"), "cannot accumulate null arrays") }
    if try value.array().elements.isEmpty { throw SQLError(.arraySubscriptError, "cannot accumulate empty arrays") }
  }

  private static func collected(
    _ values: [Datum], _ kind: AggregateKind, _ result: SQLType
  ) throws(SQLError) -> Datum {
    if values.isEmpty { return .null }
    if case .ranges(let isUnion) = kind { return try Multirange.aggregate(values, isUnion: isUnion, as: result.kind) }
    if case .gathered(let function, _) = kind { return try apply(function, to: values) }
    if kind == .collect {
      guard let element = result.kind.element else { throw Datum.mismatch("anyarray") }
      // Arrays become the rows of one more dimension.
      if values.contains(where: { if case .array = $0 { true } else { false } }) {
        return .array(try nest(values, of: element))
      }
      return .array(ArrayValue(values, of: element))
    }
    let isObject = kind.makesJSONObject
    let values = try members(among: values, kind, result)
    if result.kind == .jsonb { return try document(of: values, isObject: isObject) }
    var buffer = TextBuffer()
    try buffer.append(isObject ? "{ " : "[")
    for (place, value) in values.enumerated() {
      let isName = isObject && place.isMultiple(of: 2)
      if place > 0 { try buffer.append(isObject && !isName ? " : " : ", ") }
      if isName {
        try buffer.append(quoting: try value.jsonMember())
        continue
      }
      // Rows and arrays come as text, and begin a line.
      if case .text = value, !isObject, place > 0 { try buffer.append("\n ") }
      try buffer.append(value.isNull ? "null" : try value.jsonMember())
    }
    try buffer.append(isObject ? " }" : "]")
    return .json(buffer.text)
  }

  /// The values that a JSON aggregate keeps.
  /// - Throws: 22030 for a key that comes twice, where keys have to be unique. A key counts also if its value is left out.
  private static func members(among values: [Datum], _ kind: AggregateKind, _ result: SQLType) throws(SQLError)
    -> [Datum]
  {
    guard case .collectJSON(let isObject, let skipsNulls, let hasUniqueKeys) = kind else { return values }
    let keyPlaces = stride(from: 0, to: values.count - 1, by: 2)
    var seen: Set<[UInt8]> = []
    for place in keyPlaces where hasUniqueKeys {
      let key = try values[place].jsonMember()
      if seen.insert(Array(key.utf8)).inserted { continue }
      var shown = TextBuffer()
      try shown.append(quoting: key)
      throw SQLError("22030", "duplicate JSON object key value" + (result.kind == .jsonb ? "" : ": " + shown.text))
    }
    guard skipsNulls else { return values }
    guard isObject else { return values.filter { !$0.isNull } }
    // An object of `jsonb` also leaves out JSON's null.
    func isLeftOut(_ value: Datum) -> Bool {
      value.isNull || result.kind == .jsonb && (try? value.jsonMember()) == "null"
    }
    return keyPlaces.filter { !isLeftOut(values[$0 + 1]) }.flatMap { values[$0...$0 + 1] }
  }

  private static func document(of values: [Datum], isObject: Bool) throws(SQLError) -> Datum {
    var builder = JSONB.Builder()
    if isObject { builder.beginObject() } else { builder.beginArray() }
    for (place, value) in values.enumerated() {
      switch value {
      case _ where isObject && place.isMultiple(of: 2): builder.add(string: try value.jsonMember())
      case .null: builder.addNull()
      case .jsonb(let document): builder.add(document.root)
      default: try builder.add(parsing: try value.jsonMember())
      }
    }
    builder.end()
    return .jsonb(try builder.finish())
  }

  private static func variance(
    _ count: Int64, _ sum: Numeric, _ squares: SumOfSquares, isSample: Bool, isRoot: Bool
  ) throws(SQLError) -> Datum {
    if count == 0 || isSample && count == 1 { return .null }
    let variance = try squares.variance(count: count, sum: sum, isSample: isSample)
    guard variance.isFinite else { return .numeric(variance) }
    // The root is shown with as many digits as the variance.
    return .numeric(isRoot ? try variance.sqrt(scale: variance.displayScale) : variance)
  }
}

extension Datum {
  /// The text of a JSON value, or a name.
  fileprivate func jsonMember() throws(SQLError) -> String {
    if case .text(let name) = self { name } else { try jsonText() }
  }
}

extension Numeric {
  package init(_ value: Int128) {
    self = Int64(exactly: value).map { Numeric($0) } ?? Numeric(value.description) ?? .nan
  }

  /// `coefficient / 10^scale`, with `scale` digits shown.
  init(coefficient: Int128, scale: Int) {
    if let small = Int64(exactly: coefficient) {
      self.init(coefficient: small, scale: scale)
    } else {
      let digits = String(coefficient.magnitude)
      let padded = String(repeating: "0", count: max(0, scale + 1 - digits.count)) + digits
      let point = padded.index(padded.endIndex, offsetBy: -scale)
      let text = (coefficient < 0 ? "-" : "") + padded[..<point] + (scale > 0 ? "." + padded[point...] : "")
      self = Numeric(text) ?? .nan
    }
  }
}
