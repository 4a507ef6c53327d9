import Expressions
import Values

/// The operator `<->` of `btree_gist`: the larger value minus the smaller one.
enum Distances {
  /// Each with the function of `pg_catalog` that subtracts. Stored expressions have ids that follow from this order.
  fileprivate static let all: [(name: String, type: TypeKind, result: TypeKind, minus: String?)] = [
    ("int2", .int2, .int2, "int2mi"), ("int4", .int4, .int4, "int4mi"), ("int8", .int8, .int8, "int8mi"),
    ("float4", .float4, .float4, "float4mi"), ("float8", .float8, .float8, "float8mi"),
    ("cash", .money, .money, "cash_mi"), ("oid", .oid, .oid, nil), ("date", .date, .int4, "date_mi"),
    ("time", .time, .interval, "time_mi_time"), ("ts", .timestamp, .interval, "timestamp_mi"),
    ("tstz", .timestampTZ, .interval, "timestamptz_mi"), ("interval", .interval, .interval, "interval_mi"),
  ]

  fileprivate static func id(_ place: Int) -> FunctionID { FunctionID(15_298 + UInt32(place)) }

  static let functions: [FunctionSignature] = all.enumerated().map { place, one in
    FunctionSignature(
      id: id(place), name: one.name + "_dist", kind: .function, argumentTypes: [one.type, one.type], variadicType: nil,
      returnType: one.result, isStrict: true, volatility: .immutable)
  }

  static let operators: [BuiltinOperator] = all.enumerated().map { place, one in
    BuiltinOperator(
      oid: 15_286 + UInt32(place), name: "<->", left: one.type, right: one.type, function: id(place),
      result: one.result,
      commutator: 15_286 + UInt32(place), negator: 0)
  }
}

extension FunctionLibrary {
  mutating func defineDistances() {
    for (place, one) in Distances.all.enumerated() {
      general(.id(Distances.id(place).rawValue)) { (arguments, context) throws(SQLError) in
        var pair = [try arguments.argument(0), try arguments.argument(1)]
        let order = Datum.compare(pair[0], pair[1])
        if order < 0 { pair.reverse() }
        // NaN is above all numbers, and equal to itself.
        if one.type == .float4 || one.type == .float8, try pair[0].double().isNaN || order == 0 {
          return one.type == .float4 ? .float4(order == 0 ? 0 : .infinity) : .float8(order == 0 ? 0 : .infinity)
        }
        guard let minus = one.minus.flatMap({ FunctionCatalog.functions(named: $0).first }) else {
          return .oid(UInt32(truncatingIfNeeded: try pair[0].integer() &- pair[1].integer()))
        }
        return try minus.call(pair, types: [], context)
      }
    }
  }
}
