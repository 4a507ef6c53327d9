import Expressions
import Keys
import Plan
import Schema
import SessionState
import Synchronization
import Values

/// The rows of a system relation, kept as long as what they follow from is the same: clients read several relations in a row,
/// and the same ones again. Very many rows are kept only while a statement that has read them runs.
final class SystemRowCache: Sendable {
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
    weak var catalog: CatalogSnapshot?
    var user: String
    var role: RoleID
    var database: String
    var dialect: Dialect
    var rows: [Row]
    /// By column: where the rows are that have a value there.
    var places: [Int: [Key: [Int]]] = [:]

    func isOf(_ input: VirtualTables.Input, _ source: VirtualTable.Source) -> Bool {
      (source == .program || catalog === input.catalog) && user == input.facts.user && role == input.settings.role
        && database == input.facts.database && dialect == input.facts.dialect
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

  private final class Kept: Sendable {
    let entry: Mutex<Entry>
    init(_ entry: Entry) { self.entry = Mutex(entry) }
  }

  private struct Latest {
    weak var kept: Kept?
    /// The same, unless it is large.
    var lasting: Kept?
  }

  /// More than any relation has of what is built in.
  private static let lastingValuesMax = 200_000

  private let source: VirtualTable.Source
  private let latest = Mutex(Latest())

  init(_ source: VirtualTable.Source) { self.source = source }

  /// Rows for which the input's filter does not hold may be missing.
  func rows(for input: VirtualTables.Input, _ make: () -> [Row]) -> [Row] {
    if source == .moment || input.choice != nil { return make() }
    let kept = current(for: input) ?? keep(make(), for: input)
    input.keepForStatement(kept)
    let listed = input.filter?.conjuncts.lazy.compactMap(\.listedValues).first
    return kept.entry.withLock { entry in
      listed.flatMap { entry.rows(with: $0.values, in: $0.column) } ?? entry.rows
    }
  }

  private func current(for input: VirtualTables.Input) -> Kept? {
    guard let kept = latest.withLock({ $0.kept }), kept.entry.withLock({ $0.isOf(input, source) }) else { return nil }
    return kept
  }

  private func keep(_ rows: [Row], for input: VirtualTables.Input) -> Kept {
    let kept = Kept(
      Entry(
        catalog: input.catalog, user: input.facts.user, role: input.settings.role, database: input.facts.database,
        dialect: input.facts.dialect, rows: rows))
    let isLarge = rows.count * (rows.first?.count ?? 0) > Self.lastingValuesMax
    latest.withLock { $0 = Latest(kept: kept, lasting: isLarge ? nil : kept) }
    return kept
  }
}
