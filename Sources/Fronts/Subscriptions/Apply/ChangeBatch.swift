/// A change of one row, in the terms of its `TargetTable`.
struct RowChange: Equatable {
  /// In the order of a batch's stages.
  enum Kind: Int { case delete, update, insert }

  var kind: Kind
  /// What finds the row. Empty in a table without a key.
  var key: [Field]
  /// The key afterwards, where an update changes it.
  var newKey: [Field]?
  /// Of the table's columns; those that an update does not assign are `unchanged`. Empty for a delete.
  var values: [Field]
}

/// Puts the changes of one table into few statements that have the effect of all in their order.
///
/// Stages take turns: deletes, updates, inserts, deletes again. A change goes into the first stage of its kind behind the last change
/// of its key. An update of a row that is still waiting to be inserted or updated becomes part of that change.
struct ChangeBatch {
  private var stages: [[RowChange]] = []
  private var last: [[Field]: (stage: Int, place: Int)] = [:]
  /// Whether rows compete for more than their keys.
  private let hasOtherKeys: Bool
  /// The last stage that may have freed such a value.
  private var floor = 0

  init(hasOtherKeys: Bool) { self.hasOtherKeys = hasOtherKeys }

  mutating func add(_ change: RowChange) {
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
  var groups: [[RowChange]] {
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
