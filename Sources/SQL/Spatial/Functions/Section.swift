import Expressions
import Values

extension FunctionLibrary {
  /// The functions and operators of `postgis`, `cube` and `earthdistance`.
  package mutating func defineSpatialFunctions() {
    let sections: [(ids: Range<UInt32>, define: (inout Section) -> Void)] = [
      (14_010..<14_170, { $0.defineFormats() }), (14_170..<14_220, { $0.defineConstructors() }),
      (14_220..<14_300, { $0.defineAccessors() }), (14_300..<14_380, { $0.defineEditors() }),
      (14_380..<14_440, { $0.defineMeasures() }), (14_440..<14_490, { $0.defineRelations() }),
      (14_490..<14_570, { $0.defineOverlays() }), (14_570..<14_630, { $0.defineGeography() }),
      (14_630..<14_690, { $0.defineOperators() }), (14_690..<14_730, { $0.defineSystems() }),
      (14_730..<14_770, { $0.defineRefusals() }),
      (14_810..<14_880, { $0.defineCubes() }), (14_900..<14_910, { $0.defineEarthDistance() }),
      (9_500..<9_502, { $0.defineHelpers() }),
    ]
    definePolygonFunctions()
    for (ids, define) in sections {
      var section = Section(ids: ids[...], library: self)
      self = FunctionLibrary()
      define(&section)
      self = section.library
    }
  }
}

/// Defines functions with the ids of a range, one after the other. Stored expressions have these ids: a new function goes at the end
/// of its section.
struct Section {
  typealias Body = @Sendable (SpatialArguments) throws -> (any Answer)?

  fileprivate var ids: Range<UInt32>
  fileprivate var library: FunctionLibrary

  private static let types: [Substring: TypeKind] = [
    "geometry": .geometry, "geography": .geography, "box2d": .box2d, "box3d": .box3d, "spheroid": .spheroid,
    "cube": .cube,
    "float": .float8, "int": .int4, "smallint": .int2, "bool": .boolean, "text": .text, "bytea": .bytea, "json": .json,
    "jsonb": .jsonb, "point": .point, "record": .record,
  ]

  /// - Parameters:
  ///   - declaration: as `name(type, name type=default) type`. A `?` at its end says that the body takes NULLs.
  ///   - types: one function is defined for each of these, which stands for `$`.
  mutating func function(
    _ declaration: String, for types: String = "-", volatility: Volatility = .immutable, _ body: @escaping Body
  ) {
    for type in types.split(separator: " ") {
      var signature = Self.signature(
        declaration.split(separator: "$", omittingEmptySubsequences: false).joined(separator: String(type)))
      signature.volatility = volatility
      define(signature, body)
    }
  }

  /// The body gets an array of the values that are not NULL.
  mutating func aggregate(_ declaration: String, _ body: @escaping Body) {
    var signature = Self.signature(declaration)
    signature.kind = .aggregate
    define(signature, body)
  }

  /// - Parameter columns: as `name type, name type`, where the rows have several.
  mutating func rows(
    _ declaration: String, columns: String = "", _ body: @escaping @Sendable (SpatialArguments) throws -> [Row]
  ) {
    var signature = Self.signature(declaration)
    signature.returnsSet = true
    signature.outputs = columns.split(separator: ", ").map { $0.split(separator: " ") }.map {
      BuiltinFunction.Output(name: String($0[0]), type: Self.type($0[1]))
    }
    add(
      signature,
      .rows { (arguments, _, context) throws(SQLError) in
        try typed { FunctionRows(try body(SpatialArguments(arguments, context))) }
      })
  }

  mutating func distance(_ declaration: String, _ body: @escaping BuiltinFunction.Distance) {
    add(Self.signature(declaration), .distance(body))
  }

  /// An operator with its function. Both have the same id.
  /// - Parameters:
  ///   - commutator: how many ids later the operator with swapped operands is.
  ///   - body: nil for a comparison by the type's order.
  mutating func infix(_ name: String, _ declaration: String, commutator: Int? = nil, negator: Int? = nil, _ body: Body?)
  {
    let signature = Self.signature(declaration)
    let id = ids.lowerBound
    func other(_ distance: Int?) -> UInt32 { distance.map { UInt32(Int(id) + $0) } ?? 0 }
    library.operators.append(
      BuiltinOperator(
        oid: id, name: name, left: signature.argumentTypes[0], right: signature.argumentTypes[1],
        function: FunctionID(id),
        result: signature.returnType, commutator: other(commutator), negator: other(negator)))
    if let body { define(signature, body) } else { add(signature, nil) }
  }

  /// `<`, `<=`, `=`, `>=` and `>`.
  mutating func comparisons(of type: String) {
    for (place, (name, word)) in [("<", "lt"), ("<=", "le"), ("=", "eq"), (">=", "ge"), (">", "gt")].enumerated() {
      infix(
        name, "\(type)_\(word)(\(type), \(type)) bool", commutator: 4 - 2 * place, negator: [3, 3, nil, -3, -3][place],
        nil)
    }
  }

  /// The forms that PostGIS has of functions that Apus has in other forms. A call of one is refused, and not called unknown.
  fileprivate mutating func defineRefusals() {
    let forms = [
      "st_expand(box3d, float, float, float) box3d", "st_expand(geometry, float, float, float, float=0) geometry",
      "st_scale(geometry, geometry) geometry", "st_scale(geometry, geometry, geometry) geometry",
      "st_snaptogrid(geometry, geometry, float, float, float, float) geometry", "st_isvalid(geometry, int) bool",
      "st_isvalidreason(geometry, int) text", "st_hausdorffdistance(geometry, geometry, float) float",
      "st_union(geometry, float) geometry", "st_makevalid(geometry, text) geometry",
      "st_asgml(int, geometry, int, int, text, text) text", "st_asgml(int, geography, int, int, text, text) text",
      "st_asgml(geography, int, int, text, text='') text", "st_curvetoline(geometry, float, int=0, int=0) geometry",
    ]
    for form in forms {
      function(form) { _ in
        throw SQLError(.featureNotSupported, "this form of \(form.prefix { $0 != "(" }) is not supported")
      }
    }
  }

  private mutating func define(_ signature: FunctionSignature, _ body: @escaping Body) {
    let result = signature.returnType
    add(
      signature,
      .general { (arguments, context) throws(SQLError) in
        let call = SpatialArguments(arguments, context)
        return try typed { try body(call)?.datum(as: result, in: call.workspace) ?? .null }
      })
  }

  private mutating func add(_ signature: FunctionSignature, _ implementation: BuiltinFunction.Implementation?) {
    guard let id = ids.popFirst() else { preconditionFailure("the section of \(signature.name) is full") }
    var own = signature
    own.id = FunctionID(id)
    library.signatures.append(own)
    if let implementation { library.define(own.id, implementation) }
  }

  private static func signature(_ declaration: String) -> FunctionSignature {
    let parts = declaration.split(omittingEmptySubsequences: false) { $0 == "(" || $0 == ")" }
    let parameters = parts[1].split(separator: ",").map { $0.split(separator: "=") }
    let words = parameters.map { $0[0].split(separator: " ") }
    var signature = FunctionSignature(
      id: FunctionID(0), name: String(parts[0]), kind: .function, argumentTypes: words.map { type($0[$0.count - 1]) },
      variadicType: nil,
      returnType: type(parts[2].dropFirst().prefix { $0 != "?" }), isStrict: declaration.last != "?",
      volatility: .immutable)
    signature.argumentNames = words.map { $0.count > 1 ? String($0[0]) : "" }
    signature.defaults = parameters.compactMap { $0.dropFirst().first.map(String.init) }
    return signature
  }

  private static func type(_ name: Substring) -> TypeKind {
    guard let type = name.last == "]" ? types[name.dropLast(2)]?.array : types[name] else {
      preconditionFailure("there is no type \(name)")
    }
    return type
  }
}
