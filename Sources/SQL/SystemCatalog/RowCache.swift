import Expressions
import Keys
import Plan
import Schema
import SessionState
import Synchronization
import Values

/// The rows of a system relation, kept as long as what they follow from is the same: clients read several relations in a row,
/// and the same ones again, mostly for the few rows about one object.
final class RowCache: Sendable {
  /// A value by which rows are found. Texts that Unicode takes for the same may share a key: conditions are tested after
  /// that as always.
  private enum Key: Hashable {
    case oid(UInt32)
    case text(String)

    init?(_ value: Datum) {
      switch value {
      case .oid(let oid): self = .oid(oid)
      case .text(let text): self = .text(text)
      default: return nil
      }
    }
  }

  private struct Entry {
    var catalog: CatalogSnapshot
    var user: String
    var role: RoleID
    var database: String
    var rows: [Row]
    /// By column: where the rows are that have a value there.
    var places: [Int: [Key: [Int]]] = [:]

    func isOf(_ input: VirtualTables.Input, _ source: VirtualTable.Source) -> Bool {
      (source == .program || catalog === input.catalog) && user == input.facts.user && role == input.settings.role
        && database == input.facts.database
    }

    /// The rows with one of these values; nil where they are not found by such.
    mutating func rows(with values: [Datum], in column: Int) -> [Row]? {
      var keys: Set<Key> = []
      for value in values where !value.isNull {
        guard let key = Key(value) else { return nil }
        keys.insert(key)
      }
      if places[column] == nil {
        var found: [Key: [Int]] = [:]
        for (place, row) in rows.enumerated() {
          if let key = Key(row[column]) { found[key, default: []].append(place) }
        }
        places[column] = found
      }
      return keys.flatMap { places[column]?[$0] ?? [] }.sorted().map { rows[$0] }
    }
  }
  private let source: VirtualTable.Source
  private let entry = Mutex<Entry?>(nil)

  init(_ source: VirtualTable.Source) { self.source = source }

  /// - Parameter filter: rows for which it does not hold may be missing.
  func rows(for input: VirtualTables.Input, where filter: Expression?, _ make: () -> [Row]) -> [Row] {
    if source == .moment || input.chosen != nil { return make() }
    let choice = filter?.conjuncts.lazy.compactMap(\.listedValues).first
    func chosen(_ entry: inout Entry) -> [Row] {
      choice.flatMap { entry.rows(with: $0.values, in: $0.column) } ?? entry.rows
    }
    let known = entry.withLock { kept -> [Row]? in
      guard var entry = kept.take(), entry.isOf(input, source) else { return nil }
      defer { kept = entry }
      return chosen(&entry)
    }
    if let known { return known }
    var new = Entry(
      catalog: input.catalog, user: input.facts.user, role: input.settings.role, database: input.facts.database,
      rows: make())
    let rows = chosen(&new)
    entry.withLock { [new] in $0 = new }
    return rows
  }
}

extension Expression {
  /// The column that this is about, and the only values for which it holds.
  var listedValues: (column: Int, values: [Datum])? {
    func value(_ expression: Expression) -> Datum? {
      if case .constant(let value, _) = expression { value } else { nil }
    }
    switch self {
    case .isBool(let condition, expected: true): return condition.listedValues
    case .inList(.column(let column, _), let elements):
      let values = elements.compactMap(value)
      return values.count == elements.count ? (column, values) : nil
    case .call(let function, let operands, _) where operands.count == 2:
      // psql asks for a plain name by the regular expression `^(name)$`.
      if case .column(let column, _) = operands[0], case .text(let pattern)? = value(operands[1]),
        ["nameregexeq", "textregexeq"].contains(FunctionCatalog.function(function)?.name)
      {
        return pattern.wholeMatch(of: #/\^\(([A-Za-z0-9_]+)\)\$/#).map { (column, [.text(String($0.1))]) }
      }
      for (a, b) in [(operands[0], operands[1]), (operands[1], operands[0])] {
        guard case .column(let column, let type) = a, let value = value(b),
          function == FunctionCatalog.equality(of: type.kind)
        else { continue }
        return (column, [value])
      }
      return nil
    default: return nil
    }
  }
}
