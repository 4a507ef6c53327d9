import Coding
import Values

/// What cluster version 11 adds to a function. One with the standard traits is stored without them.
package struct RoutineTraits: Hashable, Sendable {
  package enum Language: UInt8, Sendable {
    case sql = 1
    case plpgsql = 2
  }

  /// The letters of `pg_proc.proargmodes`.
  package enum Mode: UInt8, Coded, Sendable {
    case input = 0x69
    case output = 0x6f
    case both = 0x62
    case column = 0x74
    case variadic = 0x76

    package var isInput: Bool { self != .output && self != .column }
    package var isOutput: Bool { self != .input && self != .variadic }
    package var letter: String { String(Unicode.Scalar(rawValue)) }
  }

  package struct Setting: Hashable, Sendable {
    package var name: String
    package var value: String

    package init(name: String, value: String) { (self.name, self.value) = (name, value) }
  }

  package var language = Language.sql
  package var isProcedure = false
  /// Of all parameters as they were written. Empty where the inputs come first, and none of them is an output.
  package var modes: [Mode] = []
  /// `SET` clauses other than the search path.
  package var settings: [Setting] = []
  /// `COST`, `ROWS`, `PARALLEL` and `LEAKPROOF`. The catalog shows them. `COST` also orders the conditions of a query.
  package var hints: [Setting] = []

  package init() {}

  package func hint(_ name: String) -> String? { hints.first { $0.name == name }?.value }
}

extension FunctionDescriptor {
  /// A parameter in the list that the user wrote.
  package struct Declared: Sendable {
    package var parameter: Parameter
    package var mode: RoutineTraits.Mode
    /// Its place among the arguments of a call. A call of a procedure also has arguments for the outputs.
    package var argument: Int?
  }

  package var declaredParameters: [Declared] {
    var modes = traits.modes
    if modes.isEmpty {
      modes = parameters.indices.map { isVariadic && $0 == parameters.count - 1 ? .variadic : .input }
      modes += columns.map { _ in returnsSet ? .column : .output }
    }
    var (inputs, outputs) = (parameters.indices[...], columns[...])
    return modes.compactMap { mode in
      let output = mode.isOutput ? outputs.popFirst() : nil
      let argument = mode.isInput || traits.isProcedure ? inputs.popFirst() : nil
      return (argument.map { parameters[$0] } ?? output).map { Declared(parameter: $0, mode: mode, argument: argument) }
    }
  }

  /// The id of the type `trigger`.
  static let triggerType: UInt32 = 2279

  package var isTrigger: Bool { result.kind.oid == Self.triggerType }
}

extension RoutineTraits: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.byte(&language)
    try coder.field(&isProcedure)
    try coder.field(&modes)
    try coder.field(&settings)
    try coder.field(&hints)
  }
}

extension RoutineTraits.Setting: Record {
  package static var blank: Self { Self(name: "", value: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&value)
  }
}
