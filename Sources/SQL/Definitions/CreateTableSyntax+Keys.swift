import Schema
import Syntax

extension CreateTableSyntax {
  /// The statement without each `UNIQUE` that repeats the primary key or an earlier one. As in PostgreSQL, the constraint that stays takes
  /// the other's name if it has none. Later migrations count on that.
  var withoutRepeatedKeys: CreateTableSyntax {
    // The last list is that of the table.
    var lists = columns.map(\.constraints) + [constraints]
    var keys: [(list: Int, place: Int, key: UniqueKey)] = []
    for (list, all) in lists.enumerated() {
      let column = list < columns.count ? columns[list].name : nil
      for (place, constraint) in all.enumerated() {
        guard let key = UniqueKey(constraint, of: column, isSplit: split != nil) else { continue }
        keys.insert((list, place, key), at: constraint.isUnique ? keys.count : 0)
      }
    }
    for (count, own) in keys.enumerated() where lists[own.list][own.place].isUnique {
      guard let first = keys[..<count].first(where: { $0.key == own.key }) else { continue }
      lists[first.list][first.place].name = lists[first.list][first.place].name ?? lists[own.list][own.place].name
      lists[own.list][own.place].kind = .timing
    }
    var syntax = self
    syntax.constraints = lists.removeLast()
    for (place, list) in lists.enumerated() { syntax.columns[place].constraints = list }
    return syntax
  }
}

/// What a primary key or a `UNIQUE` demands of the rows.
private struct UniqueKey: Equatable {
  private var columns: [String]
  private var includes: [String]
  private var nullsAreEqual = false
  private var deferral = ConstraintDeferral.never

  /// Nil for any other constraint, and for a primary key that may be hashed or descend: a `UNIQUE` beside it gives another order.
  init?(_ constraint: ConstraintSyntax, of column: String?, isSplit: Bool) {
    includes = constraint.keyIncludes
    switch constraint.kind {
    case .primaryKey(let names, let orders) where !isSplit && !orders.contains(.hash) && !orders.contains(.descending):
      columns = names
    case .deferrablePrimaryKey(let names, let own): (columns, deferral) = (names, own)
    case .unique(let names, let included, let areEqual, let own):
      (columns, includes, nullsAreEqual, deferral) = (names, included, areEqual, own)
    default: return nil
    }
    if let column { columns = [column] }
  }
}

extension ConstraintSyntax {
  fileprivate var isUnique: Bool { if case .unique = kind { true } else { false } }
}
