import Values

/// How far a function's result depends on more than its arguments (PostgreSQL manual, 38.7).
package enum Volatility: UInt8, Comparable, Sendable {
  /// The same arguments give the same result for ever.
  case immutable
  /// The same within one statement: settings and the transaction's time may matter.
  case stable
  /// Another result at each call.
  case volatile

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

/// What `pg_proc` says of a function.
package struct FunctionSignature: Sendable {
  package var id: FunctionID
  package var name: String
  package var kind: BuiltinFunction.Kind
  package var argumentTypes: [TypeKind]
  package var argumentNames: [String] = []
  /// Of a variadic function: the type of what may be repeated at the end; `any` for values of any types.
  package var variadicType: TypeKind?
  package var defaults: [String] = []
  package var returnType: TypeKind
  package var returnsSet = false
  package var outputs: [BuiltinFunction.Output] = []
  package var isStrict: Bool
  package var volatility: Volatility
}

extension FunctionSignature {
  /// A function that returns one value and has no defaults.
  package init(
    id: FunctionID, name: String, kind: BuiltinFunction.Kind, argumentTypes: [TypeKind], variadicType: TypeKind?,
    returnType: TypeKind, isStrict: Bool, volatility: Volatility
  ) {
    self.init(
      id: id, name: name, kind: kind, argumentTypes: argumentTypes, argumentNames: [], variadicType: variadicType,
      returnType: returnType, isStrict: isStrict, volatility: volatility)
  }
}

/// A built-in function: its signature, and what computes it.
package final class BuiltinFunction: Sendable {
  package enum Kind: Sendable { case function, aggregate, window, procedure }
  /// A column of the rows that a function yields.
  package struct Output: Sendable {
    package var name: String
    package var type: TypeKind

    package init(name: String, type: TypeKind) {
      self.name = name
      self.type = type
    }
  }

  private let signature: FunctionSignature
  /// Nil where PostgreSQL has the function and this database has not.
  package let implementation: Implementation?
  /// Of a call, in a `CostBudget`; nil where a call may take long.
  let cost: Int?
  let demand: MemoryDemand

  init(_ signature: FunctionSignature, _ implementation: Implementation?) {
    self.signature = signature
    self.implementation = implementation
    cost = Self.cost(signature, implementation)
    demand = MemoryDemand(signature, implementation)
  }

  func variant(_ id: FunctionID, _ implementation: Implementation) -> BuiltinFunction {
    var own = signature
    own.id = id
    return BuiltinFunction(own, implementation)
  }

  package var id: FunctionID { signature.id }
  package var name: String { signature.name }
  package var kind: Kind { signature.kind }
  /// The last one of a variadic function is an array, which the call may have as single values.
  package var argumentTypes: [TypeKind] { signature.argumentTypes }
  package var argumentNames: [String] { signature.argumentNames }
  package var variadicType: TypeKind? { signature.variadicType }
  /// What the last parameters are where a call leaves them out, in SQL.
  package var defaults: [String] { signature.defaults }
  package var returnType: TypeKind { signature.returnType }
  package var returnsSet: Bool { signature.returnsSet }
  /// The columns of a function with OUT parameters.
  package var outputs: [Output] { signature.outputs }
  /// NULL for any NULL argument, without a call.
  package var isStrict: Bool { signature.isStrict }
  package var volatility: Volatility { signature.volatility }
  package var isImplemented: Bool { implementation != nil }

  package typealias Distance =
    @Sendable (UnsafeBufferPointer<UInt8>, UnsafeBufferPointer<UInt8>) throws(SQLError) -> Double

  /// What computes it. Arguments come evaluated, in the number and of the types that were declared; a strict function
  /// never sees NULL. An implementation that meets anything else throws, since calls may come over the network.
  package enum Implementation: Sendable {
    case unary(@Sendable (Datum) throws(SQLError) -> Datum)
    case binary(@Sendable (Datum, Datum) throws(SQLError) -> Datum)
    case general(@Sendable ([Datum], EvaluationContext) throws(SQLError) -> Datum)
    /// Sees the arguments' static types.
    case typed(@Sendable ([Datum], [SQLType], EvaluationContext) throws(SQLError) -> Datum)
    /// The six comparisons, and arithmetic on integers, which the compiler runs without boxing values.
    case comparison(ComparisonOperation, Comparator)
    case integer(IntegerOperation, IntegerWidth)
    /// A pattern operator: a constant pattern is read once.
    case matching(Matching)
    /// A `double precision` of two byte strings, which it reads where they lie.
    case distance(Distance)
    /// Yields rows.
    case rows(@Sendable ([Datum], [SQLType], EvaluationContext) throws(SQLError) -> FunctionRows)
  }
}

/// A built-in operator: a name over one or two types, and the function behind it.
package struct BuiltinOperator: Sendable {
  /// `pg_operator.oid`.
  package let oid: UInt32
  package let name: String
  /// Nil for a prefix operator.
  package let left: TypeKind?
  package let right: TypeKind
  package let function: FunctionID
  package let result: TypeKind
  /// The operators with the operands swapped, and with the opposite result; 0 where there is none.
  let commutator: UInt32
  let negator: UInt32

  package init(
    oid: UInt32, name: String, left: TypeKind?, right: TypeKind, function: FunctionID, result: TypeKind,
    commutator: UInt32, negator: UInt32
  ) {
    (self.oid, self.name, self.left, self.right) = (oid, name, left, right)
    (self.function, self.result, self.commutator, self.negator) = (function, result, commutator, negator)
  }
}

/// Where a cast may happen by itself (PostgreSQL manual, CREATE CAST).
package enum CastContext: UInt8, Comparable, Sendable {
  /// Anywhere.
  case implicit
  /// Where a value is stored into a column.
  case assignment
  /// Only where it is written.
  case explicit

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

/// A conversion between two built-in types.
package struct BuiltinCast: Sendable {
  package enum Method: Sendable {
    /// The same value under another name.
    case relabel
    case function
    /// Element by element, of arrays.
    case elements
    /// Through the text form of the value.
    case text
  }

  package let from: TypeKind
  package let to: TypeKind
  package let context: CastContext
  package let method: Method
  /// The function that `pg_cast` names; 0 where there is none.
  var function: UInt32 = 0
}

/// A built-in aggregate.
package struct BuiltinAggregate: Sendable {
  package let id: AggregateID
  package let name: String
  /// `.any` for any type; empty for `count(*)`.
  package let argumentTypes: [TypeKind]
  package let returnType: TypeKind
  let kind: AggregateKind

  /// Nil for an aggregate that this database has not.
  init?(_ function: BuiltinFunction) {
    guard let kind = AggregateKind(function) else { return nil }
    id = AggregateID(function.id.rawValue)
    name = function.name
    argumentTypes = function.argumentTypes
    returnType = function.returnType
    self.kind = kind
  }
}

/// An aggregate's name and arguments resolved.
package struct ResolvedAggregate: Sendable {
  package let aggregate: AggregateID
  package let argumentTypes: [SQLType]
  package let resultType: SQLType

  /// What the aggregate gets of arguments that have their types: JSON is made of each value where the row is, as text if it is
  /// of an array or a row, which stand on lines of their own.
  package func operands(_ arguments: [Expression]) -> [Expression] {
    guard case .collectJSON(let isObject, _, _)? = FunctionCatalog.aggregate(aggregate)?.kind else { return arguments }
    var operands = arguments
    let last = operands.removeLast()
    let json = Expression.call(FunctionID(3176), [last], .json)
    let isStructured = last.type.kind.element != nil || last.type.kind == .record
    operands.append(isStructured && !isObject ? .cast(json, to: .text, isExplicit: true) : json)
    guard isObject else { return operands }
    if [.text, .varchar, .unknown].contains(operands[0].type.kind) {
      operands[0] = .cast(operands[0], to: .text, isExplicit: true)
    } else {
      // `to_json(key) #>> '{}'`: a time is written as JSON has it, whatever the session's style.
      let emptyPath = Expression.constant(.array(ArrayValue([], of: .text)), .textArray)
      operands[0] = .call(FunctionID(3953), [.call(FunctionID(3176), [operands[0]], .json), emptyPath], .text)
    }
    return operands
  }
}
