import Schema

// What a write sets off beside its own rows.

extension TableDescriptor {
  /// The row triggers of `DELETE` and `INSERT`, where an update of these columns may take a row to another partition.
  package func triggers(ofMovesBy assigned: [Int], isReplica: Bool) -> [TriggerDescriptor] {
    guard let position = declaredPartitionPosition, assigned.contains(position) else { return [] }
    let inserting = triggers(for: .insert, isReplica: isReplica)
    let deleting = triggers(for: .delete, isReplica: isReplica)
    return triggers.filter { trigger in
      trigger.isForEachRow
        && (inserting + deleting).contains {
          $0.name == trigger.name && $0.owner?.partition == trigger.owner?.partition
        }
    }
  }
}

extension ReferentialAction {
  package var changesRows: Bool { self != .noAction && self != .restrict }
}
