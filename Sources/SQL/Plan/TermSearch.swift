import Expressions
import Schema
import Values

/// Turns conditions into the terms that an inverted index has to look for.
package struct TermSearch: Sendable {
  private let index: IndexDescriptor
  private let access: (any AccessMethod)?
  private let kinds: [TermKind]
  /// Each key as it is stored, and as it is in a condition whose constants are folded.
  private let keys: [[Expression]]
  /// Nil while a statement is planned: only constants are known then.
  package var context: EvaluationContext?

  package init(in index: IndexDescriptor, _ context: EvaluationContext? = nil) {
    let folding = EvaluationContext(statementTime: 0, transactionTime: 0, isCanceled: { true })
    self.index = index
    access = index.access
    kinds = index.method?.keys.map(\.terms) ?? []
    keys = index.keys.dropFirst(index.leadingKeyCount).map { key in
      let expression = key.expression.withoutRecord
      return [expression, expression.foldConstants(folding, includingStable: false)].map(\.withoutRelabeling)
    }
    self.context = context
  }

  /// Whether the index can narrow the rows by this condition, as far as its constants tell.
  package func serves(_ condition: Expression) -> Bool { !query(for: condition).isAll }

  /// A value that cannot be computed narrows nothing: the condition itself reports the error, if a row gets there.
  package func query(for condition: Expression) -> TermQuery {
    if kinds.contains(.extent), let meeting = ExtentCondition(condition) {
      let direct = query(meeting.left, near: meeting.right, by: meeting)
      return direct.isAll ? query(meeting.right, near: meeting.left, by: meeting) : direct
    }
    switch condition {
    case .inSession(_, let inner): return query(for: inner)
    case .and(let parts): return .and(index.narrowedToGroup(joiningBounds(parts.map(query))))
    case .or(let parts): return .or(parts.map(query))
    case .call(let function, let operands, _) where operands.count == 2:
      let direct = query(operands[0], FunctionCatalog.operatorName(of: function), operands[1])
      guard direct.isAll, let swapped = FunctionCatalog.commutator(of: function) else { return direct }
      return query(operands[1], FunctionCatalog.operatorName(of: swapped), operands[0])
    case .inList(let operand, let values) where !values.isEmpty: return .or(values.map { query(operand, "=", $0) })
    case .quantified(let function, let operand, let array, isAll: false):
      return query(operand, FunctionCatalog.operatorName(of: function), array, isList: true)
    default: return .all
    }
  }

  private func query(_ operand: Expression, near value: Expression, by condition: ExtentCondition) -> TermQuery {
    guard let distance = condition.distance else { return query(operand, "&&", value) }
    guard [value, distance].allSatisfy({ !$0.readsColumns && !$0.isVolatile }) else { return .all }
    guard let context else { return query(operand, "&&", .constant(.null, value.type)) }
    guard let shape = try? value.evaluate(row: [], context), let length = try? distance.evaluate(row: [], context)
    else {
      return .all
    }
    return query(operand, "&&", .constant(condition.window(around: shape, within: length), SQLType(.cube)))
  }

  private func query(_ operand: Expression, _ name: String?, _ value: Expression, isList: Bool = false) -> TermQuery {
    let type = SQLType(isList ? value.type.kind.element ?? value.type.kind : value.type.kind)
    guard let access, let name, !value.readsColumns, !value.isVolatile,
      let number = kinds.indices.first(where: { number in
        access.operators(ofKey: number).contains(name)
          && keys[number].contains { $0.isSame(as: operand.withoutRelabeling) }
          && kinds[number].compares(operand.type.kind, with: type.kind)
      })
    else { return .all }
    let datum: Datum
    if case .constant(let constant, _) = value, context != nil || constant.heapSizeEstimate < 1 << 10 {
      datum = constant
    } else {
      guard let context else { return .nothing }
      guard let computed = try? value.evaluate(row: [], context) else { return .all }
      datum = computed
    }
    var alternatives = [datum]
    if isList, case .array(let array) = datum { alternatives = array.elements }
    let settings = context?.settings.search ?? SearchSettings()
    return .or(alternatives.map { (try? access.query(ofKey: number, name, $0, as: type, settings)) ?? .all })
  }

  /// A key of plain values has one term, so its two bounds make one range.
  private func joiningBounds(_ parts: [TermQuery]) -> [TermQuery] {
    var (bounds, others): ([Int: TermRange], [TermQuery]) = ([:], [])
    for part in parts {
      guard case .any(let ranges) = part, ranges.count == 1, case let number = Int(ranges[0].first[0]),
        number < kinds.count, kinds[number] == .value
      else {
        others.append(part)
        continue
      }
      var range = bounds[number] ?? ranges[0]
      if range.first.lexicographicallyPrecedes(ranges[0].first) { range.first = ranges[0].first }
      if ranges[0].last.lexicographicallyPrecedes(range.last) { range.last = ranges[0].last }
      bounds[number] = range
    }
    return others + bounds.sorted { $0.key < $1.key }.map { .any([$0.value]) }
  }
}

extension IndexDescriptor {
  /// The number of its key that has the trigrams of a value; nil where it has none.
  package func trigramKey(for value: Expression) -> Int? { key(with: .trigrams, for: value) }

  /// Its key that has the extent of a value; nil where it has none.
  package func extentKey(for value: Expression) -> ExtentKey? {
    key(with: .extent, for: value).map { ExtentKey($0, of: self) }
  }

  private func key(with terms: TermKind, for value: Expression) -> Int? {
    zip(keys.dropFirst(leadingKeyCount), method?.keys ?? []).map { key, own in
      own.terms == terms && key.expression.withoutRecord.withoutRelabeling.isSame(as: value.withoutRelabeling)
    }.firstIndex(of: true)
  }
}

extension TermKind {
  /// Whether a value of one type has terms that compare with those of a key of the other.
  fileprivate func compares(_ key: TypeKind, with value: TypeKind) -> Bool {
    if self == .extent { return true }
    if key.equatesOtherBytes && key != .citext || value.equatesOtherBytes && value != .citext { return false }
    if self == .labels { return value == .ltree }
    if self == .value, key.order != nil || value.order != nil { return false }
    let families: [[TypeKind]] = [[.int2, .int4, .int8], [.text, .varchar]]
    return self != .value || key == value || families.contains { $0.contains(key) && $0.contains(value) }
  }
}

extension Expression {
  /// Operators take a `varchar` as `text`, and a `cidr` as `inet`.
  fileprivate var withoutRelabeling: Expression {
    guard case .cast(let operand, let type, _) = self,
      !operand.type.kind.equatesOtherBytes,
      operand.type.kind == .varchar && type == .text || operand.type.kind == .cidr && type.kind == .inet
    else { return self }
    return operand
  }
}
