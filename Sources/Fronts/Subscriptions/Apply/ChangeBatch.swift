/// A change of one row, in the terms of its `TargetTable`.
package struct RowChange: Equatable, Sendable {
  /// In the order of a batch's stages.
  package enum Kind: Int, Sendable { case delete, update, insert }

  package var kind: Kind
  /// What finds the row. Empty in a table without a key.
  package var key: [Field]
  /// The key afterwards, where an update changes it.
  package var newKey: [Field]?
  /// Of the table's columns; those that an update does not assign are `unchanged`. Empty for a delete.
  package var values: [Field]

  package init(kind: Kind, key: [Field], newKey: [Field]? = nil, values: [Field]) {
    (self.kind, self.key, self.newKey, self.values) = (kind, key, newKey, values)
  }
}

/// Puts the changes of one table into few statements that have the effect of all in their order.
///
/// Stages take turns: deletes, updates, inserts, deletes again. A change goes into the first stage of its kind behind the last change
/// of its key. An update of a row that is still waiting to be inserted or updated becomes part of that change.
package struct ChangeBatch: Sendable {
  private var stages: [[RowChange]] = []
  private var last: [[Field]: (stage: Int, place: Int)] = [:]
  /// Whether rows compete for more than their keys.
  private let hasOtherKeys: Bool
  /// The last stage that may have freed such a value.
  private var floor = 0

  package init(hasOtherKeys: Bool) { self.hasOtherKeys = hasOtherKeys }

  package mutating func add(_ change: RowChange) {
    if change.kind == .update, change.newKey == nil, let (stage, place) = last[change.key], stage >= floor,
      stages[stage][place].kind != .delete, stages[stage][place].newKey == nil
    {
      for (column, value) in change.values.enumerated() where value != .unchanged {
        stages[stage][place].values[column] = value
      }
      if hasOtherKeys, stages[stage][place].kind == .update { floor = stage }
      return
    }
    let keys = (change.key.isEmpty ? [] : [change.key]) + (change.newKey.map { [$0] } ?? [])
    var stage = keys.reduce(change.kind == .delete ? 0 : floor) { max($0, last[$1].map { $0.stage + 1 } ?? 0) }
    while stage % 3 != change.kind.rawValue { stage += 1 }
    while stages.count <= stage { stages.append([]) }
    for key in keys { last[key] = (stage, stages[stage].count) }
    stages[stage].append(change)
    if hasOtherKeys, change.kind != .insert { floor = max(floor, stage) }
  }

  /// In their order. The changes of one group are of one kind, assign the same columns, and have different keys.
  package var groups: [[RowChange]] {
    stages.flatMap { stage -> [[RowChange]] in
      var (groups, places): ([[RowChange]], [[Bool]: Int]) = ([], [:])
      for change in stage {
        let shape = change.values.map { $0 == .unchanged }
        let place = places[shape] ?? groups.count
        if place == groups.count {
          places[shape] = place
          groups.append([])
        }
        groups[place].append(change)
      }
      return groups
    }
  }
}
