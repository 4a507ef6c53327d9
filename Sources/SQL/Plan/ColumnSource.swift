import Expressions
import Keys
import Schema
import Values

/// How a value of a new row comes to be.
package enum ColumnSource: Sendable {
  /// Over the source row (no columns for VALUES).
  case value(Expression)
  /// The next value of a sequence.
  case sequence(TableID)
  /// Over the next values of sequences, which stand for its columns.
  case numbered(Expression, [TableID])
  /// Over the new row, when it has its other values.
  case generated(Expression)
  case rowID

  /// What a column gets where no value is given.
  package init(defaultOf column: ColumnDescriptor) {
    self =
      switch column.insertedDefault {
      case .expression(let expression, _): Self(stored: expression)
      case .nextValue(let sequence), .identity(_, let sequence): .sequence(sequence)
      case .generated(let expression, _): .generated(expression)
      case .rowID: .rowID
      case nil: .value(.constant(.null, column.type))
      }
  }

  /// Those that it takes values of.
  package var sequences: [TableID] {
    switch self {
    case .sequence(let sequence): [sequence]
    case .numbered(_, let sequences): sequences
    default: []
    }
  }

  private init(stored value: Expression) {
    var sequences: [TableID] = []
    // It records the sequences that it calls.
    guard !value.recordedFunctions.isEmpty else {
      self = .value(value)
      return
    }
    let overNumbers = value.replacing { node in
      guard case .call(.nextValue, let operands, _) = node, case .constant(.oid(let id), _)? = operands.first else {
        return nil
      }
      sequences.append(TableID(id))
      return .column(sequences.count - 1, .int8)
    }
    self = sequences.isEmpty ? .value(value) : .numbered(overNumbers, sequences)
  }
}
