import Keys
import Values

/// `INHERITS`. A child is an ordinary table that lists its parents, and has their columns and checks under the same names.
///
/// A parent's descriptor says nothing of its children, so a new child keeps no writer of the parent waiting.
extension CatalogSnapshot {
  package func hasChildren(_ table: TableID) -> Bool { !tables.ids(.child(of: table)).isEmpty }

  /// By id.
  package func children(of table: TableID) -> [TableDescriptor] { tables.objects(.child(of: table)) }

  package func parents(of table: TableDescriptor) -> [TableDescriptor] {
    table.traits.parents.compactMap { tables[$0] }
  }

  /// The tables that inherit from one, directly or not: each once, the nearest first.
  package func descendants(of table: TableID) -> [TableDescriptor] {
    var found = children(of: table)
    if found.isEmpty { return [] }
    var seen = Set(found.map(\.id) + [table])
    var next = 0
    while next < found.count {
      found += children(of: found[next].id).filter { seen.insert($0.id).inserted }
      next += 1
    }
    return found
  }

  /// The parents from which a table has a column or a check.
  package func parents(of table: TableDescriptor, passing part: InheritedPart) -> [TableDescriptor] {
    parents(of: table).filter { $0.passesOn(part) }
  }
}

/// What a child has of its parents, by its name.
package enum InheritedPart: Sendable {
  case column(String)
  case check(String)
}

extension TableDescriptor {
  /// Whether it has the part, so that its children need it, too.
  package func passesOn(_ part: InheritedPart) -> Bool {
    switch part {
    case .column(let name): column(named: name)?.isHidden == false
    case .check(let name): checks.contains { $0.name == name && $0.isInheritable }
    }
  }

  /// Whether it has the part, and has never defined it itself.
  package func onlyInherits(_ part: InheritedPart) -> Bool {
    switch part {
    case .column(let name): column(named: name)?.isInherited == true
    case .check(let name): checks.contains { $0.name == name && $0.isInherited }
    }
  }

  package mutating func mark(_ part: InheritedPart, isInherited: Bool) {
    switch part {
    case .column(let name):
      if let position = position(ofColumnNamed: name) { columns[position].isInherited = isInherited }
    case .check(let name):
      if let place = checks.firstIndex(where: { $0.name == name }) { checks[place].isInherited = isInherited }
    }
  }

  /// Whether a later state of the table has no other NOT NULL, default, check or parent, and no further column.
  func passesOnSame(as later: TableDescriptor) -> Bool {
    traits.parents == later.traits.parents
      && columns.elementsEqual(later.columns) { $0.isNotNull == $1.isNotNull && $0.passesOnSameDefault(as: $1) }
      && checks.elementsEqual(later.checks) { $0.name == $1.name }
  }
}

extension ColumnDescriptor {
  /// The default or generation expression that a child takes over. An identity is not inherited.
  package var inheritableDefault: DefaultValue? {
    switch defaultValue {
    case .expression, .nextValue, .generated: defaultValue
    case .identity, .rowID, nil: nil
    }
  }

  package func passesOnSameDefault(as other: ColumnDescriptor) -> Bool {
    switch (inheritableDefault, other.inheritableDefault) {
    case (nil, nil): true
    case (.generated(_, let own)?, .generated(_, let sql)?): own == sql
    default: has(default: other.defaultValue)
    }
  }
}
