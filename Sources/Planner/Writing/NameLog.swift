import Keys
import Plan
import Schema
import Synchronization

/// What the names of a query stood for when it was bound, by where they stand in the text. `QueryWriter` writes the query
/// out again with it, so that it means the same wherever and whenever it is read.
package final class NameLog: Sendable {
  package struct Column: Hashable, Sendable {
    /// The relation's name in the query; nil for a column that `USING` merged.
    var qualifier: String?
    package var name: String
    /// 0 where it is no column of a table or view.
    package var relation: UInt32
    var attribute: Int16
  }
  private struct Entries {
    var columns: [Int: Column] = [:]
    var stars: [Int: [Column]] = [:]
    var relations: [Int: TableID] = [:]
    var wholeRows: Set<Int> = []
  }
  private let entries = Mutex(Entries())

  package init() {}

  package func note(_ column: Column, at location: Int?) {
    guard let location else { return }
    entries.withLock { $0.columns[location] = column }
  }

  package func note(star columns: [Column], at location: Int?) {
    guard let location else { return }
    entries.withLock { $0.stars[location] = columns }
  }

  package func note(relation: TableID, at location: Int?) {
    guard let location else { return }
    entries.withLock { $0.relations[location] = relation }
  }

  /// The name at this place is that of a relation, though the binder reads its columns there.
  package func note(wholeRowAt location: Int?) {
    guard let location else { return }
    entries.withLock { _ = $0.wholeRows.insert(location) }
  }

  package func column(at location: Int?) -> Column? {
    location.flatMap { place in entries.withLock { $0.wholeRows.contains(place) ? nil : $0.columns[place] } }
  }
  package func star(at location: Int?) -> [Column]? {
    location.flatMap { place in entries.withLock { $0.stars[place] } }
  }
  package func relation(at location: Int?) -> TableID? {
    location.flatMap { place in entries.withLock { $0.relations[place] } }
  }

  /// The relations that the query reads, with the columns that it names.
  package func dependencies(in catalog: CatalogSnapshot) -> [ViewDefinition.Dependency] {
    let (columns, relations) = entries.withLock { entries in
      (Array(entries.columns.values) + entries.stars.values.flatMap { $0 }, Set(entries.relations.values))
    }
    return relations.sorted().map { id in
      var read: Set<UInt16> = []
      for column in columns where column.relation == id.rawValue {
        let position = Int(column.attribute) - 1
        if let known = catalog.tables[id], known.columns.indices.contains(position) {
          read.insert(known.columns[position].id)
        }
      }
      return ViewDefinition.Dependency(relation: id, columns: read.sorted())
    }
  }
}

extension Scopes {
  /// What a name stands for, for the log.
  func logged(_ names: [String], _ column: ScopeColumn) -> NameLog.Column {
    var qualifier = names.count > 1 ? names[names.count - 2] : nil
    if qualifier == nil {
      for level in [list] + outer {
        guard let scope = level.first(where: { $0.isOpen && $0.position(of: column.name) != nil }) else { continue }
        qualifier = scope.isNamed ? scope.name : nil
        break
      }
    }
    return NameLog.Column(
      qualifier: qualifier, name: column.name, relation: column.tableOID, attribute: column.attributeNumber)
  }
}
