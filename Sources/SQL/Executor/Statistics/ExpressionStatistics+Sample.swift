import Expressions
import Keys
import Plan
import Schema
import Values

extension ExpressionStatistics {
  /// Every node keeps them in memory.
  private static let termsMax = 100
  private static let termBytesMax = 64

  /// - Parameter rowCount: of the table.
  init(_ expression: Expression, sample: [Datum], rowCount: Double) {
    let type = expression.type
    guard let kind = type.termKind else {
      self.init(expression, values: ColumnStatistics(sample, of: type, rowCount: rowCount, isUnique: false))
      return
    }
    let count = Double(max(1, sample.count))
    self.init(
      expression,
      values: ColumnStatistics(
        type: type.kind, nullFraction: Double(sample.count(where: \.isNull)) / count, averageWidth: 0,
        distinctCount: min(rowCount, 200), common: [], bounds: []))
    var counts: [IndexTerm: Int] = [:]
    for value in sample where !value.isNull {
      for term in Set((try? kind.terms(of: value, as: type)) ?? []) { counts[term, default: 0] += 1 }
    }
    var common = counts.filter { $0.value > 2 && $0.key.count <= Self.termBytesMax }.map {
      (term: $0.key, count: $0.value)
    }
    common.sort { $0.count != $1.count ? $0.count > $1.count : KeyRange.isLess($0.term, $1.term) }
    for (term, own) in common.prefix(Self.termsMax) {
      terms[term] = Double(own) / count
      counts[term] = nil
    }
    termKind = kind
    // A term's first row in the sample says little of its other rows.
    let repeats = Double(counts.values.reduce(0, +) - counts.count) / Double(max(1, counts.count))
    rareTermFraction = max(repeats / count, 1 / max(1, rowCount))
  }
}

extension TableDescriptor {
  /// What gets `ExpressionStatistics`. The key of a partial or an unfinished index might fail for a row that has no entry.
  var describedExpressions: [Expression] {
    var all = columns.indices.filter { !columns[$0].isHidden && columns[$0].type.termKind != nil }.map {
      Expression.column($0, columns[$0].type)
    }
    for index in indexes where index.state.isReadable && index.predicate == nil {
      for key in index.keys where key.column == nil {
        let value = key.expression.withoutRecord
        if value.isDescribable, !all.contains(where: value.isSame) { all.append(value) }
      }
    }
    return all
  }
}

extension Expression {
  var isDescribable: Bool { readsColumns && (type.hasHistogram || type.termKind != nil) }
}

extension SQLType {
  /// Conditions are seldom on whole documents, arrays and vectors, which may be large.
  var hasHistogram: Bool { kind != .json && kind != .jsonb && kind.element == nil && !kind.isFloatVector }

  fileprivate var termKind: TermKind? {
    kind == .jsonb ? .json : kind == .tsvector ? .lexemes : kind.element != nil ? .elements : nil
  }
}
