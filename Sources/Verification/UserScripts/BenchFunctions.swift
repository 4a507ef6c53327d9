import Glibc
import Runtime

/// The operators and functions of pgbench's expressions.
enum BenchFunctions {
  typealias Failure = BenchValue.Failure

  static let argumentCounts: [String: ClosedRange<Int>] = [
    "abs": 1...1, "debug": 1...1, "double": 1...1, "exp": 1...1, "int": 1...1, "ln": 1...1, "sqrt": 1...1, "pi": 0...0,
    "greatest": 1...16, "least": 1...16, "mod": 2...2, "pow": 2...2, "power": 2...2, "hash": 1...2,
    "hash_murmur2": 1...2, "hash_fnv1a": 1...2, "random": 2...2, "random_exponential": 3...3, "random_gaussian": 3...3,
    "random_zipfian": 3...3,
  ]

  static func value(of name: String, _ values: [BenchValue], _ random: inout SeededRandom) throws(Failure) -> BenchValue
  {
    if name == "is" { return .bool(values[0] == values[1]) }
    if values.contains(.null) { return .null }
    switch name {
    case "and", "or": return .bool(name == "and")
    case "not": return .bool(!values[0].isTrue)
    case "debug": return values[0]
    case "pi": return .real(.pi)
    case "int": return .integer(try values[0].asInteger())
    case "double": return .real(try values[0].asReal())
    case "exp": return .real(exp(try values[0].asReal()))
    case "ln": return .real(log(try values[0].asReal()))
    case "sqrt": return .real(try values[0].asReal().squareRoot())
    case "pow", "power": return .real(pow(try values[0].asReal(), try values[1].asReal()))
    case "abs": return try values[0].asReal() < 0 ? try arithmetic("-", .integer(0), values[0]) : values[0]
    case "least", "greatest":
      var best = values[0]
      for value in values where try arithmetic(name == "least" ? "<" : ">", value, best).isTrue { best = value }
      return values.allSatisfy { if case .integer = $0 { true } else { false } } ? best : .real(try best.asReal())
    case "%", "mod", "|", "#", "&", "<<", ">>", "hash", "hash_murmur2", "hash_fnv1a":
      return .integer(try integer(name, try values[0].asInteger(), try values[1].asInteger()))
    case _ where name.hasPrefix("random"): return .integer(try draw(name, values, &random))
    default: return try arithmetic(name, values[0], values[1])
    }
  }

  private static func arithmetic(_ name: String, _ left: BenchValue, _ right: BenchValue) throws(Failure) -> BenchValue
  {
    if case (.integer(let a), .integer(let b)) = (left, right) {
      if let truth = compare(name, a, b) { return .bool(truth) }
      if name == "/", b == 0 { throw Failure("division by zero") }
      let (value, overflows) =
        switch name {
        case "+": a.addingReportingOverflow(b)
        case "-": a.subtractingReportingOverflow(b)
        case "*": a.multipliedReportingOverflow(by: b)
        default: a.dividedReportingOverflow(by: b)
        }
      guard !overflows else { throw Failure("\(a) \(name) \(b) is out of range for an integer") }
      return .integer(value)
    }
    let a = try left.asReal()
    let b = try right.asReal()
    if let truth = compare(name, a, b) { return .bool(truth) }
    return .real(name == "+" ? a + b : name == "-" ? a - b : name == "*" ? a * b : a / b)
  }

  /// Nil for an operator that is no comparison.
  private static func compare<Number: Comparable>(_ name: String, _ a: Number, _ b: Number) -> Bool? {
    ["<": a < b, "<=": a <= b, ">": a > b, ">=": a >= b, "=": a == b, "<>": a != b, "!=": a != b][name]
  }

  private static func integer(_ name: String, _ a: Int64, _ b: Int64) throws(Failure) -> Int64 {
    switch name {
    case "|": return a | b
    case "#": return a ^ b
    case "&": return a & b
    case "<<": return a &<< b
    case ">>": return a &>> b
    case "hash", "hash_murmur2": return Int64(bitPattern: murmur2(UInt64(bitPattern: a), seed: UInt64(bitPattern: b)))
    case "hash_fnv1a":
      return (0..<8).reduce(Int64(bitPattern: 0xcbf2_9ce4_8422_2325) ^ b) {
        ($0 ^ (a >> (8 * $1) & 0xff)) &* 0x100_0000_01b3
      }
    default:
      guard b != 0 else { throw Failure("division by zero") }
      return b == -1 ? 0 : a % b
    }
  }

  /// MurmurHash64A (Appleby) of eight bytes.
  private static func murmur2(_ value: UInt64, seed: UInt64) -> UInt64 {
    let factor: UInt64 = 0xc6a4_a793_5bd1_e995
    func folded(_ bits: UInt64) -> UInt64 { bits ^ bits >> 47 }
    let mixed = (seed ^ 8 &* factor ^ folded(value &* factor) &* factor) &* factor
    return folded(folded(mixed) &* factor)
  }

  private static func draw(_ name: String, _ values: [BenchValue], _ random: inout SeededRandom) throws(Failure)
    -> Int64
  {
    let low = try values[0].asInteger()
    let high = try values[1].asInteger()
    let (span, overflows) = high.subtractingReportingOverflow(low)
    guard low <= high, !overflows, span < .max else { throw Failure("the range of \(name) is empty or too large") }
    if name == "random" { return low + Int64(random.below(UInt64(span) + 1)) }
    let parameter = try values[2].asReal()
    let allowed: ClosedRange<Double> =
      name == "random_gaussian" ? 2...(.infinity) : name == "random_zipfian" ? 1.001...1_000 : 1e-9...(.infinity)
    guard parameter.isFinite, allowed.contains(parameter) else {
      throw Failure("\(parameter) is no parameter of \(name)")
    }
    let count = Double(span) + 1
    // Each distribution draws until it has a place within the range.
    while true {
      let u = 1 - Double(random.next() >> 11) * 0x1p-53
      let v = Double(random.next() >> 11) * 0x1p-53
      let place =
        switch name {
        case "random_exponential": count * -log(exp(-parameter) + (1 - exp(-parameter)) * u) / parameter
        case "random_gaussian": count * ((-2 * log(u)).squareRoot() * sin(2 * .pi * v) / parameter + 1) / 2
        default: zipfianRank(u, v, exponent: parameter) - 1
        }
      if place >= 0, place < count, let offset = Int64(exactly: place.rounded(.down)), offset <= span {
        return low + offset
      }
    }
  }

  /// Devroye's rejection method. It gives 0 for a draw that it rejects.
  private static func zipfianRank(_ u: Double, _ v: Double, exponent: Double) -> Double {
    let base = pow(2, exponent - 1)
    let rank = pow(u, -1 / (exponent - 1)).rounded(.down)
    let ratio = pow(1 + 1 / rank, exponent - 1)
    return v * rank * (ratio - 1) / (base - 1) <= ratio / base ? rank : 0
  }
}
