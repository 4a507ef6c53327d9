import Expressions
import Keys
import Schema
import Syntax
import Values

/// A function or an operator that a name may mean, built in or a user's, as it would take the arguments of one call.
struct Candidate: Overload {
  /// The type of an argument, or of the parameter that takes it.
  struct Operand {
    var type: SQLType
    var domain: DeclaredType?
    /// Of an argument that is a table's row: the row types of that table's ancestors.
    var ancestors: [UInt32] = []

    fileprivate func isSame(as other: Operand) -> Bool {
      domain == other.domain
        && (type.hasShape || other.type.hasShape ? type == other.type : type.kind == other.type.kind)
    }
  }

  struct Parameter {
    var name: String
    var operand: Operand
    var hasDefault: Bool
  }

  enum Target {
    case builtIn(FunctionID)
    case own(TableID)
  }

  let target: Target
  /// The place of its schema in the search path.
  let rank: Int
  /// One for each argument.
  private(set) var operands: [Operand] = []
  /// The parameter of each argument.
  private(set) var places: [Int] = []
  /// Whether the last arguments are the elements of the last parameter.
  private(set) var isPacked = false

  var types: [TypeKind] { operands.map(\.type.kind) }
  var ownID: TableID? { if case .own(let id) = target { id } else { nil } }

  /// An operator.
  init(_ target: Target, rank: Int, operands: [SQLType]) {
    self.target = target
    self.rank = rank
    self.operands = operands.map { Operand(type: $0) }
  }

  /// A function; nil where the number or the names of the arguments do not fit.
  /// - Parameter element: what a variadic parameter takes.
  init?(_ target: Target, rank: Int, _ parameters: [Parameter], element: TypeKind?, for call: FunctionCallSyntax) {
    self.target = target
    self.rank = rank
    for index in call.arguments.indices {
      if let element, !call.isVariadic, call.argumentNames.isEmpty, index >= parameters.count - 1 {
        isPacked = true
        places.append(parameters.count - 1)
        operands.append(Operand(type: SQLType(element)))
        continue
      }
      let name = index < call.argumentNames.count ? call.argumentNames[index] : ""
      guard let place = name.isEmpty ? index : parameters.firstIndex(where: { $0.name == name }),
        place < parameters.count, !places.contains(place)
      else { return nil }
      places.append(place)
      operands.append(parameters[place].operand)
    }
    for place in parameters.indices where !places.contains(place) && !parameters[place].hasDefault { return nil }
  }

  func takesExactly(_ arguments: [Operand]) -> Bool { operands.elementsEqual(arguments) { $0.isSame(as: $1) } }

  /// For the same types the earlier schema wins, and then the function that is not variadic. An extension's function gives way to
  /// a user's in its schema, which PostgreSQL could not have both.
  private func hides(_ other: Candidate) -> Bool {
    func order(_ one: Candidate) -> (Int, Int, Int) { (one.rank, one.isPacked ? 1 : 0, one.ownID == nil ? 1 : 0) }
    return order(self) < order(other) && takesExactly(other.operands)
  }

  /// How many of its parameters have a domain, or a row type other than their argument's.
  private func conversionCount(for arguments: [Operand]) -> Int {
    zip(operands, arguments).count { $0.domain != nil || $0.type.hasShape && $0.type != $1.type }
  }

  /// The one that a call means (PostgreSQL manual, 10.2 and 10.3).
  /// - Parameter assumed: the types for an exact match, where these are not the arguments' own.
  static func select(among all: [Candidate], for arguments: [Operand], assumed: [Operand]? = nil, casts: ImplicitCasts)
    -> OverloadSelection<Candidate>
  {
    let visible = all.filter { candidate in !all.contains { $0.hides(candidate) } }
    let exact = visible.filter { $0.takesExactly(assumed ?? arguments) }
    if let first = exact.first { return exact.count == 1 ? .one(first) : .several }
    // `selectOverload` sees neither domains nor the fields of rows.
    let fitting = visible.filter { candidate in
      zip(candidate.operands, arguments).allSatisfy { parameter, argument in
        guard let wanted = parameter.type.composite, let given = argument.type.composite else { return true }
        return given == wanted || argument.ancestors.contains(wanted)
      }
    }
    let kinds = arguments.map(\.type.kind)
    let nearest = fitting.filter { candidate in
      !fitting.contains {
        $0.types == candidate.types && $0.conversionCount(for: arguments) < candidate.conversionCount(for: arguments)
      }
    }
    return selectOverload(nearest, for: kinds, casts: casts)
  }
}
