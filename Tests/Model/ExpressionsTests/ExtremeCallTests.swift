import Expressions
import Glibc
import TestSupport
import Testing
import Values

/// One client's call must neither end the node nor keep it busy: every function, with operators behind it, and every cast get
/// values at the edge of what their types hold, and texts that are long or mean something.
@Suite("Extreme calls", .timeLimit(.minutes(10)))
struct ExtremeCallTests {
  /// What one call may take; most take no time at all.
  static let longest = Duration.seconds(8)

  /// PostgreSQL has no other code for a wrong weight, and PostGIS none for what it cannot read.
  private static let uncoded = [
    "unrecognized weight", "parse error - invalid geometry", "WKB structure", "Invalid endian flag", "invalid GeoJSON",
    "Invalid hex", "Invalid character", "a matrix and a pattern",
  ]

  /// In the order of their ids.
  static func functions(of kind: BuiltinFunction.Kind) -> [BuiltinFunction] {
    // Only the planner calls these, with a set of keys, a collation, the step of an aggregate, the id of a function, a query,
    // an error, the types of a key or the options of SQL/JSON.
    let planned: Set<UInt32> = [9042, 9146, 9147, 9148, 9153, 9165, 9181, 9191, 9192, 9193, 9194]
    return FunctionCatalog.functions.filter {
      ($0.isImplemented || FunctionCatalog.aggregate(AggregateID($0.id.rawValue)) != nil) && $0.kind == kind
        && !planned.contains($0.id.rawValue) && !$0.id.isOfSQLJSON
    }.sorted { $0.id.rawValue < $1.id.rawValue }
  }

  @Test("Every function answers or refuses, soon, with a value of its type", arguments: Seed.numbers(1))
  func functions(seed: UInt64) {
    var values = ExtremeValues(seed: seed)
    for function in Self.functions(of: .function) {
      for _ in 0..<5 {
        let extra = function.variadicType == .any ? Int.random(in: 0...3, using: &values.random) : 0
        let kinds = function.argumentTypes + Array(repeating: function.argumentTypes.last ?? .text, count: extra)
        let element: TypeKind = values.random.pick([.text, .int4, .numeric, .timestampTZ, .jsonb])
        let arguments = kinds.map { kind -> Expression in
          let type = SQLType(kind.actual(element))
          return .constant(values.value(type.kind), type)
        }
        let what = "\(function.name), seed \(seed)"
        if function.returnsSet {
          check(what, arguments) { () throws(SQLError) in
            var rows = try function.rows(
              arguments.map(\.constantValue), types: arguments.map(\.type), TranscriptTests.context)
            return (0..<1_000).compactMap { _ in rows.next() }.last?.first ?? .null
          }
        } else {
          check(.call(function.id, arguments, SQLType(function.returnType.actual(element))), what)
        }
      }
    }
  }

  @Test("Every cast answers or refuses", arguments: UInt64(1)...4)
  func casts(seed: UInt64) {
    var values = ExtremeValues(seed: seed)
    for from in ExtremeValues.kinds {
      for to in ExtremeValues.kinds where FunctionCatalog.canCoerce(from, to: to, .explicit) {
        for _ in 0..<12 {
          let value = Expression.constant(values.value(from), SQLType(from))
          check(.cast(value, to: SQLType(to), isExplicit: true), "\(from) to \(to), seed \(seed)")
        }
      }
    }
  }

  private func check(_ expression: Expression, _ what: String) {
    check(what, [expression]) { () throws(SQLError) in try expression.evaluate(row: [], TranscriptTests.context) }
  }

  /// What this thread has used of a core, so that a busy machine is no failure.
  static var cpuTime: Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }

  private func check(_ what: String, _ over: [Expression], _ body: () throws(SQLError) -> Datum) {
    let start = Self.cpuTime
    let result = outcome(body)
    let taken = Self.cpuTime - start
    // A call without arguments always does the same work, so its time tells only the machine's speed.
    #expect(over.isEmpty || taken < Self.longest, "\(what) took \(taken): \("\(over)".prefix(300))")
    let isInternal = result.hasPrefix("!! XX000") && !Self.uncoded.contains { result.hasPrefix("!! XX000 " + $0) }
    #expect(!isInternal, "\(what): \(result.prefix(200)) for \("\(over)".prefix(300))")
  }
}

extension TypeKind {
  /// What a pseudo-type is where its elements are of this type.
  func actual(_ element: TypeKind) -> TypeKind {
    switch self {
    case .any, .anyElement, .anyCompatible, .anyNonArray, .anyCompatibleNonArray: element
    case .anyArray, .anyCompatibleArray: element.array ?? .textArray
    case .anyEnum: .enumeration(1)
    case .anyRange, .anyCompatibleRange: element.range ?? .numRange
    case .anyMultirange: (element.range ?? .numRange).multirange ?? self
    default: self
    }
  }
}

extension Expression {
  fileprivate var constantValue: Datum { if case .constant(let datum, _) = self { datum } else { .null } }
}

/// Values of each type that are easily got wrong.
struct ExtremeValues {
  static let kinds: [TypeKind] = [
    .boolean, .int2, .int4, .int8, .float4, .float8, .numeric, .text, .char, .name, .bytea, .uuid, .date, .time,
    .timestamp,
    .timestampTZ, .interval, .json, .jsonb, .oid,
  ]

  var random: Seeded
  init(seed: UInt64) { random = Seeded(seed) }

  private static let texts: [String] = [
    "", " ", "a", "%", "_", "\\", "'", "é\u{301}", "👩‍👩‍👧", "nan", "-infinity", "1e131071", "-1e-16383", "1e400", "0x10",
    "9223372036854775808", "-32769", "UTC", "europe/berlin", "<x>-167:59:59", "century", "epoch", "microseconds", "dow",
    "g",
    "294276-12-31 23:59:59.999999", "4713-01-01 BC", "infinity", "24:00:00", "1 mon -1 day", "P1Y2M3DT4H5M6S", "{a,0}",
    "{}",
    "{\"a\": [1, {\"b\": null}]}", "[1, 2.50, \"x\"]", "null", "(a*)*b", "(((a?){50}){50})", "[[:alpha:]]+$", "a|b|",
    "\\d{200}",
    "%1$s %2$-10s %%", "%*s", "YYYY-MM-DD HH24:MI:SS.US TZ", "FM999999999999999999999D99999", "9.99EEEE", "RN",
    "Day, DDth",
    "SL99G999V99PR", "\\x00ff", "UTF8", "base64", "==", "\\000", "%_%_%_%_%a", "2147483647", "J", "IYYY-IW-ID", "TH",
  ]
  /// Of the types that are held as bytes: bits, paths, search vectors and queries, and those of extensions.
  private static let literals = [
    "", "0", "101", String(repeating: "1", count: 67), "$", "strict $.a[*]", "$.**", "$[0 to last] ? (@ > $x)",
    "a:1A b:16383", "a <16384> !b:*", "a & (b | !c)", "a=>1, b=>NULL", "a.b.c", "*{1,}.a@|b", "FFFFFFFF/FFFFFFFF",
    "18446744073709551615",
  ]
  private static let long = [
    String(repeating: "a", count: 200_000), String(repeating: "ab ", count: 50_000) + "c",
    String(repeating: "9", count: 100_000),
    String(repeating: "%a_", count: 10_000), String(repeating: "(", count: 1_000), String(repeating: "[", count: 900),
  ]

  mutating func text() -> String {
    let isLong = Int.random(in: 0..<8, using: &random) == 0
    return random.pick(isLong ? Self.long : Self.texts)
  }

  private mutating func array(of kind: TypeKind) -> ArrayValue {
    let elements = (0..<random.pick([0, 1, 2, 6])).map { _ in random.pick([true, false]) ? value(kind) : Datum.null }
    let bound: Int32 = random.pick([1, 0, -5, .max - 10])
    guard elements.count == 6 else { return ArrayValue(elements, of: kind, lowerBound: bound) }
    return ArrayValue(
      elements, of: kind, dimensions: [.init(count: 2, lowerBound: bound), .init(count: 3, lowerBound: 1)])
  }

  mutating func value(_ kind: TypeKind) -> Datum {
    let small = Int64.random(in: -3...70, using: &random)
    let integer = random.pick([
      small, small, 0, 1, -1, Int64(Int32.max), Int64(Int32.min), .max, .min, .max - 1, 1 << 53,
    ])
    switch kind {
    case .boolean: return .bool(small > 30)
    case .int2: return .int2(Int16(clamping: integer))
    case .int4: return .int4(Int32(clamping: integer))
    case .int8, .money: return .int8(integer)
    case .float4:
      return .float4(
        random.pick([0, -0.0, 1.5, .nan, .infinity, -.infinity, .greatestFiniteMagnitude, .leastNonzeroMagnitude]))
    case .float8:
      return .float8(
        random.pick([
          0, -0.0, 0.5, 1e15, 9.3e18, -9.3e18, .nan, .infinity, -.infinity, .greatestFiniteMagnitude,
          .leastNonzeroMagnitude,
        ]))
    case .numeric:
      let text = random.pick([
        "0", "1", "-1", "0.5", "2.50", "1e131071", "1e-16383", "9e65000", "-3e1000", "1e-1000", "NaN", "Infinity",
        "-Infinity",
        "1000000000000000000000", "0.999999999999999999999999", "9223372036854775807.5", "\(integer)",
      ])
      return .numeric(Numeric(text) ?? .nan)
    case .bytea: return .bytes(random.pick([[], [0], [255, 254], Array(text().utf8)]))
    case .uuid: return .uuid(UUIDValue(high: UInt64(bitPattern: integer), low: 0))
    case .date: return .date(random.pick([0, 1, -1, .max, .min, .max - 1, 2_921_939, -2_451_545, 106_741_034]))
    case .time: return .time(random.pick([0, 1, 86_400_000_000, 86_399_999_999]))
    case .timestamp, .timestampTZ:
      let time: Int64 = random.pick([
        0, 1, -1, .max, .min, 9_223_371_331_199_999_999, -211_813_488_000_000_000, 694_224_000_000_000,
      ])
      return kind == .timestamp ? .timestamp(time) : .timestampTZ(time)
    case .interval:
      return .interval(
        Interval(
          months: random.pick([0, 1, -13, .max, .min]), days: random.pick([0, 1, -40, .max, .min]),
          microseconds: random.pick([0, 1, -1, .max, .min, 3_600_000_000])))
    case .json, .jsonb:
      let text = random.pick([
        "null", "1e400", "-0.0", "\"\\ud83d\\ude00\"", "{}", "[]", "{\"a\": {\"b\": [1, 2, {\"c\": null}]}, \"a\": 1}",
        String(repeating: "[", count: 900) + String(repeating: "]", count: 900), "[1, \"a\", null, {\"a\": \"b\"}]",
      ])
      return kind == .json ? .json(text) : .jsonb((try? JSONB(parsing: text)) ?? .null)
    case .oid: return .oid(UInt32(truncatingIfNeeded: integer))
    case .inet, .cidr, .macaddr, .macaddr8:
      let texts =
        kind == .inet || kind == .cidr
        ? ["0.0.0.0/0", "10.0.0.0/8", "255.255.255.255", "::", "::1", "ff00::/8"]
        : kind == .macaddr ? ["00:00:00:00:00:00", "ff:ff:ff:ff:ff:ff"] : ["08:00:2b:01:02:03:04:05"]
      return (try? TextFormat.parse(random.pick(texts), as: SQLType(kind), now: 0)) ?? .null
    case .timeTZ:
      return .bytes(
        ZonedTime(time: random.pick([0, 86_400_000_000]), secondsEast: random.pick([0, 57_599, -57_599])).held)
    case _ where kind.representation == .range:
      let subtype = kind.rangeSubtype ?? .int4
      let (from, to) = (value(subtype), value(subtype))
      let range = try? RangeValue.made(
        of: subtype, from: random.pick([nil, .init(from, isInclusive: true), .init(from, isInclusive: false)]),
        to: random.pick([nil, .init(to, isInclusive: true), .init(to, isInclusive: false)]))
      return .range(range ?? RangeValue(emptyOf: subtype))
    case _ where kind.rangeOfParts != nil:
      var ranges: [RangeValue] = []
      for _ in 0..<random.pick([0, 1, 3]) {
        if case .range(let range) = value(kind.rangeOfParts ?? .numRange) { ranges.append(range) }
      }
      return (try? Multirange(ranges).datum) ?? .null
    case .record:
      return .record(
        RecordValue([value(.int4), .null], fields: [.init(name: "", type: .int4), .init(name: "a", type: .text)]))
    case _ where kind.representation == .oid: return .oid(UInt32(truncatingIfNeeded: integer))
    case _ where kind.representation == .array: return .array(array(of: kind.element ?? .text))
    case _ where kind.representation == .bytes:
      let values = Self.literals.compactMap { try? TextFormat.parse($0, as: SQLType(kind), now: 0) }
      return random.pick(values + [.null])
    default: return .text(text())
    }
  }
}
