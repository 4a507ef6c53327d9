import Expressions
import Schema
import Values

/// A way to rows of a table by way of one of its indexes.
package struct IndexPath: Sendable {
  package var table: TableDescriptor
  package var index: IndexDescriptor
  /// The index's relation.
  package var relation: TableDescriptor
  /// Which entries.
  package var keys: KeyPlan
  /// What can be said of them before their rows are looked at, over the entry.
  package var entryFilter: Expression?
  /// Whether the entries' keys and filter say all that the condition does, so that every entry's row passes.
  package var isWholeCondition: Bool
  /// Where this path serves one branch of an OR: the ways to the rows of the other branches.
  package var others: [RowChoice] = []
  /// Of an inverted index: the part of the condition that chooses the terms, over the table's row.
  package var termCondition: Expression?

  /// Of an inverted index: the values of the keys in front of the term.
  package func termPrefixes(_ context: EvaluationContext) throws(SQLError) -> [Row] {
    guard case .values(let partitions)? = keys.candidates.first else { return [[]] }
    return try partitions.map { partition throws(SQLError) in [try partition.evaluate(row: [], context)] }.filter {
      !$0[0].isNull
    }
  }

  /// Whether one read by `keys` yields each row's entry, once.
  package var isOneRead: Bool { others.isEmpty && termCondition == nil }

  package init(
    table: TableDescriptor, index: IndexDescriptor, relation: TableDescriptor, keys: KeyPlan,
    entryFilter: Expression? = nil, isWholeCondition: Bool
  ) {
    self.table = table
    self.index = index
    self.relation = relation
    self.keys = keys
    self.entryFilter = entryFilter
    self.isWholeCondition = isWholeCondition
  }
}

/// Puts an index's columns in the place of the table's, where the index has what an expression reads.
package struct IndexTranslation {
  private let index: IndexDescriptor
  private var positions: [Int: Int] = [:]

  package init(_ index: IndexDescriptor, of table: TableDescriptor) {
    self.index = index
    let layout = index.layout(of: table)
    for (position, column) in zip(layout.primaryKeyPositions, table.keyPositions) { positions[column] = position }
    for (position, column) in zip(layout.includePositions, index.includes) { positions[column] = position }
    for (position, key) in index.keys.enumerated() { if let column = key.column { positions[column] = position } }
  }

  /// The same over the index's entry; nil where it reads what the entry does not have. Also nil where it `mustBeTestedOnce`: a
  /// condition is tested for the entry and again for its row.
  package func callAsFunction(_ expression: Expression) -> Expression? {
    expression.mustBeTestedOnce ? nil : overEntry(expression)
  }

  private func overEntry(_ expression: Expression) -> Expression? {
    var isComplete = true
    let translated = expression.replacing { node in
      if case .column(let column, let type) = node {
        guard let position = positions[column] else {
          isComplete = false
          return node
        }
        return .column(position, type)
      }
      let key = index.keys.indices.first { position in
        index.keys[position].column == nil && index.keys[position].expression.withoutRecord.isSame(as: node)
      }
      return key.map { .column($0, node.type) }
    }
    return isComplete ? translated : nil
  }

  package func callAsFunction(all expressions: [Expression]) -> [Expression]? {
    var translated: [Expression] = []
    for expression in expressions {
      guard let expression = overEntry(expression) else { return nil }
      translated.append(expression)
    }
    return translated
  }
}
