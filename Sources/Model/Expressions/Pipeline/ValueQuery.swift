import Values

/// A query that reads no table, such as `SELECT array_agg(lower(x)) FROM unnest($1) x`, in a form that an expression can hold.
/// So an index or a generated column can call a function with such a body.
///
/// This is its stored form: it begins with one row without columns, and each stage makes its rows of those before. The executor runs it.
package struct ValueQuery: Sendable {
  package enum Result: UInt8, Sendable {
    /// The first column of the only row; NULL without a row.
    case scalar = 1
    /// The first column of all rows.
    case array = 2
    case exists = 3
  }

  /// Some columns of the rows that a function yields. One that yields a value has one row.
  package struct Expansion: Sendable {
    package var call: Expression
    package var columns: Range<Int>
    package init(_ call: Expression, columns: Range<Int>) { (self.call, self.columns) = (call, columns) }
  }

  package struct Stage: Sendable {
    /// They advance side by side, and put their columns behind each row.
    package var expansions: [Expansion]
    package var hasOrdinality: Bool
    package var pipeline: RowPipeline

    package init(_ pipeline: RowPipeline, after expansions: [Expansion] = [], hasOrdinality: Bool = false) {
      (self.pipeline, self.expansions, self.hasOrdinality) = (pipeline, expansions, hasOrdinality)
    }
  }

  package let stages: [Stage]
  package let result: Result
  package let type: SQLType

}

extension FunctionID {
  /// A coded `ValueQuery`, then its inputs.
  package static let valueQuery = FunctionID(9191)
  /// The same for one that depends on settings.
  package static let stableValueQuery = FunctionID(9192)
}

extension BuiltinFunction {
  static let ofValueQueries: [FunctionSignature] = [FunctionID.valueQuery, .stableValueQuery].map { id in
    FunctionSignature(
      id: id, name: "query of values", kind: .function, argumentTypes: [.bytea], variadicType: .any,
      returnType: .anyElement, isStrict: false, volatility: id == .valueQuery ? .immutable : .stable)
  }
}
