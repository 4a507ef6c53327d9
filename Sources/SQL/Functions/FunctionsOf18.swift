private import CZlib
import Expressions
import Glibc
import Values

/// Functions that only dialect 18 has, or that have other results there. `functions_18.tsv` has their signatures.
extension FunctionLibrary {
  mutating func defineFunctionsOf18() {
    defineRearrangements()
    defineNumbersOf18()
    defineBytesOf18()
    defineTimesOf18()
    general("pg_input_error_info") { (arguments, context) throws(SQLError) in
      let style = Datum.text(context.settings.dateStyleName)
      guard let value = try context.settings.names?.value(of: "pg_input_error_info", arguments + [style]) else {
        throw .notImplemented("the function pg_input_error_info")
      }
      return value
    }
    unary("unicode_assigned") { (text) throws(SQLError) in
      .bool(try text.string().unicodeScalars.allSatisfy { $0.properties.generalCategory != .unassigned })
    }
  }

  private mutating func defineRearrangements() {
    unary("array_reverse") { (value) throws(SQLError) in
      let items = try ArrayItems(value)
      return items.array(of: items.places.reversed())
    }
    general("array_shuffle") { (arguments, context) throws(SQLError) in
      let items = try ArrayItems(try arguments.argument(0))
      var generator = ContextRandom(context: context)
      return items.array(of: items.places.shuffled(using: &generator))
    }
    general("array_sample") { (arguments, context) throws(SQLError) in
      let items = try ArrayItems(try arguments.argument(0))
      let count = try arguments.argument(1).int4()
      guard (0...items.places.count).contains(count) else {
        throw SQLError(.invalidParameterValue, "sample size must be between 0 and \(items.places.count)")
      }
      var generator = ContextRandom(context: context)
      return items.array(of: Array(items.places.shuffled(using: &generator).prefix(count)), lowerBound: 1)
    }
    typed("array_sort", "array_sort_order", "array_sort_order_nulls_first") {
      (arguments, types, context) throws(SQLError) in
      let items = try ArrayItems(try arguments.argument(0))
      guard let type = types.first, let element = type.kind.element else { throw Datum.mismatch("anyarray") }
      let isDescending = arguments.count > 1 ? try arguments[1].boolean() : false
      let hasNullsFirst = arguments.count > 2 ? try arguments[2].boolean() : isDescending
      try context.checkCancellation()
      return items.array(
        of: try items.sortedPlaces(as: SQLType(element), isDescending: isDescending, hasNullsFirst: hasNullsFirst))
    }
  }

  private mutating func defineNumbersOf18() {
    for id: UInt32 in [1738, 1739, 2169] {
      binary(.id(FunctionID(id).changedIn18.rawValue)) { (base, exponent) throws(SQLError) in
        .numeric(try base.numeric().power(try exponent.numeric(), in: .postgres18))
      }
    }
    unary("derf") { (value) throws(SQLError) in .float8(erf(try value.double())) }
    unary("derfc") { (value) throws(SQLError) in .float8(erfc(try value.double())) }
    unary("dgamma") { (given) throws(SQLError) in
      let value = try given.double()
      if value.isNaN || value == .infinity { return given }
      let result = tgamma(value)
      guard result.isFinite else { throw .floatOverflow }
      guard result != 0 else { throw .floatUnderflow }
      return .float8(result)
    }
    unary("dlgamma") { (given) throws(SQLError) in
      let value = try given.double()
      var sign: Int32 = 0
      let result = lgamma_r(value, &sign)
      if result.isInfinite, value.isFinite { throw .floatOverflow }
      return .float8(result)
    }
    general("drandom_normal") { (arguments, context) throws(SQLError) in
      // The Box-Muller transform, of two numbers above 0.
      func uniform() -> Double { 1 - Double(context.random() >> 11) * 0x1p-53 }
      let normal = (-2 * log(uniform())).squareRoot() * sin(2 * Double.pi * uniform())
      return .float8(try arguments.argument(1).double() * normal + arguments.argument(0).double())
    }
    for (name, radix) in [("bin", 2), ("oct", 8)] {
      unary(Routine(name: "to_\(name)32")) { (value) throws(SQLError) in
        .text(String(UInt32(truncatingIfNeeded: try value.integer()), radix: radix))
      }
      unary(Routine(name: "to_\(name)64")) { (value) throws(SQLError) in
        .text(String(UInt64(bitPattern: try value.integer()), radix: radix))
      }
    }
  }

  private mutating func defineBytesOf18() {
    unary("bytea_reverse") { (value) throws(SQLError) in .bytes(try value.byteArray().reversed()) }
    unary("crc32_bytea") { (value) throws(SQLError) in
      let bytes = try value.byteArray()
      return .int8(Int64(crc32(0, bytes, uInt(bytes.count))))
    }
    unary("crc32c_bytea") { (value) throws(SQLError) in
      let sum = try value.byteArray().reduce(UInt32.max) {
        castagnoli[Int(UInt8(truncatingIfNeeded: $0) ^ $1)] ^ $0 >> 8
      }
      return .int8(Int64(~sum))
    }
    for (count, width) in [(2, IntegerWidth.two), (4, .four), (8, .eight)] {
      unary(Routine(name: "int\(count)_bytea")) { (given) throws(SQLError) in
        let value = try given.integer()
        return .bytes((0..<count).reversed().map { UInt8(truncatingIfNeeded: value >> (8 * $0)) })
      }
      unary(Routine(name: "bytea_int\(count)")) { (given) throws(SQLError) in
        let bytes = try given.byteArray()
        guard bytes.count <= count else { throw width.outOfRange }
        let unused = 64 - 8 * count
        let bits: Int64 = bytes.reduce(0) { $0 << 8 | Int64($1) }
        return width.datum((bits << unused) >> unused)
      }
    }
  }

  /// An interval has weeks, and the quarters of a negative one are negative. An infinite one has only the fields that grow.
  private static func field(_ name: Datum, of value: Datum) throws(SQLError) -> Numeric? {
    let interval = try value.interval()
    let unit = DateTimeUnit(named: try name.string())
    let field =
      switch unit {
      case .week: Numeric(Int64(interval.days / 7))
      case .quarter where interval.months < 0: Numeric(Int64(interval.months % 12 / 3 - 1))
      default: try DateTime.extract(try name.string(), from: interval)
      }
    if interval.isFinite { return field }
    guard [.hour, .day, .year, .decade, .century, .millennium, .epoch].contains(unit) else { return nil }
    return interval.months < 0 ? .negativeInfinity : .infinity
  }

  /// Those that give an infinite interval, where dialect 15 has an error.
  private mutating func defineInfiniteIntervals() {
    for id: UInt32 in [1188, 2031] {
      binary(.id(FunctionID(id).changedIn18.rawValue)) { (a, b) throws(SQLError) in
        if let infinite = try DateTime.infiniteDistance(try a.instant(), try b.instant()) { return .interval(infinite) }
        return .interval(try DateTime.subtract(try b.instant(), from: try a.instant()))
      }
    }
    binary(.id(FunctionID(1618).changedIn18.rawValue)) { (interval, factor) throws(SQLError) in
      .interval(try interval.interval().multiplied(by: try factor.double(), in: .postgres18))
    }
    binary(.id(FunctionID(1624).changedIn18.rawValue)) { (factor, interval) throws(SQLError) in
      .interval(try interval.interval().multiplied(by: try factor.double(), in: .postgres18))
    }
  }

  private mutating func defineTimesOf18() {
    defineInfiniteIntervals()
    binary(.id(FunctionID(6204).changedIn18.rawValue)) { (unit, interval) throws(SQLError) in
      try Self.field(unit, of: interval).map { .numeric($0) } ?? .null
    }
    binary(.id(FunctionID(1172).changedIn18.rawValue)) { (unit, interval) throws(SQLError) in
      try Self.field(unit, of: interval).map { .float8($0.toDouble) } ?? .null
    }
    for (name, isAdded) in [("pl", true), ("mi", false)] {
      defineShift(Routine(name: "timestamptz_\(name)_interval_at_zone"), isAdded: isAdded)
    }
    general(6334) { (arguments, context) throws(SQLError) in
      .timestamp(
        try DateTime.local(fromInstant: try arguments.argument(0).timestampTZ(), zone: context.settings.timeZone))
    }
    general(6335) { (arguments, context) throws(SQLError) in
      .timestampTZ(
        try DateTime.instant(fromLocal: try arguments.argument(0).timestamp(), zone: context.settings.timeZone))
    }
    general(6336) { (arguments, context) throws(SQLError) in
      let offset = context.settings.timeZone.offset(atUTC: context.transactionTime)
      return .bytes(try arguments.argument(0).zonedTime().moved(toSecondsEast: offset).held)
    }
  }

  /// `date_add` or `date_subtract`, with the name of a zone.
  private mutating func defineShift(_ routine: Routine, isAdded: Bool) {
    general(routine) { (arguments, _) throws(SQLError) in
      let zone = try TimeZoneRule(argument: try arguments.argument(2).string())
      let given = try arguments.argument(1).interval()
      let step = isAdded ? given : try given.negated()
      return .timestampTZ(try DateTime.add(step, toInstant: try arguments.argument(0).timestampTZ(), zone: zone))
    }
  }
}

/// The CRC-32C of each byte.
private let castagnoli: [UInt32] = (0..<UInt32(256)).map { byte in
  (0..<8).reduce(byte) { (sum: UInt32, _: Int) -> UInt32 in sum & 1 == 0 ? sum >> 1 : (sum >> 1) ^ 0x82f6_3b78 }
}

private struct ContextRandom: RandomNumberGenerator {
  let context: EvaluationContext

  func next() -> UInt64 { context.random() }
}

/// An array as a list along its first dimension.
private struct ArrayItems {
  private let whole: ArrayValue
  let places: Range<Int>
  /// How many elements an item has.
  private let size: Int

  init(_ value: Datum) throws(SQLError) {
    whole = try value.array()
    places = 0..<Int(whole.dimensions.first?.count ?? 0)
    size = whole.elements.count / max(1, places.count)
  }

  private func item(_ place: Int) -> ArraySlice<Datum> { whole.elements[place * size..<(place + 1) * size] }

  /// - Parameter lowerBound: nil keeps that of the first dimension.
  func array(of chosen: [Int], lowerBound: Int32? = nil) -> Datum {
    guard !chosen.isEmpty else { return .array(ArrayValue([], of: whole.elementType)) }
    var dimensions = whole.dimensions
    dimensions[0] = ArrayValue.Dimension(count: Int32(chosen.count), lowerBound: lowerBound ?? dimensions[0].lowerBound)
    return .array(ArrayValue(chosen.flatMap(item), of: whole.elementType, dimensions: dimensions))
  }

  /// Within an item that is an array itself, NULL is greater than any value.
  /// - Throws: 0A000 for elements without an order.
  func sortedPlaces(as type: SQLType, isDescending: Bool, hasNullsFirst: Bool) throws(SQLError) -> [Int] {
    guard places.count < 2 || FunctionCatalog.comparison("<", of: type.kind) != nil else {
      throw SQLError(
        .featureNotSupported, "could not identify a comparison function for type \(TypeCatalog.format(type))")
    }
    let isFlat = whole.dimensions.count == 1
    return places.sorted { first, second in
      for (a, b) in zip(item(first), item(second)) where !a.isNull || !b.isNull {
        if a.isNull || b.isNull { return a.isNull == (isFlat ? hasNullsFirst : isDescending) }
        let order = Datum.compare(a, b, as: type)
        if order != 0 { return (order > 0) == isDescending }
      }
      return false
    }
  }
}
