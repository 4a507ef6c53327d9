import Keys

/// Which of a store's keys are a tablet's own. In a colocation group those of other tablets lie in between.
extension Store {
  /// Ascending ranges with all of the tablet's rows, and no others.
  package func ranges(within span: TabletSpan) throws(StorageError) -> [Keys.KeyRange] {
    guard let group = span.group else { return [span.hull] }
    return try members(of: group, in: .regular).map(span.keys(in:)).filter { !$0.isEmpty }
  }

  /// Ascending ranges with all rows or intents of other tablets. No key of this one will ever lie in them.
  package func ranges(beside span: TabletSpan, in family: ColumnFamily) throws(StorageError) -> [Keys.KeyRange] {
    func sides(of own: Keys.KeyRange, in whole: Keys.KeyRange) -> [Keys.KeyRange] {
      [Keys.KeyRange(lower: whole.lower, upper: own.lower), Keys.KeyRange(lower: own.upper, upper: whole.upper)]
        .map(whole.intersection).filter { !$0.isEmpty }
    }
    guard let group = span.group else {
      // What a tablet keeps for itself lies before all documents.
      return sides(of: span.hull, in: Keys.KeyRange(lower: [0, 0, 0, 1], upper: Keys.KeyRange.everything.upper))
    }
    return try members(of: group, in: family).flatMap {
      sides(of: span.keys(in: $0), in: TabletSpan.everything.keys(in: $0))
    }
  }

  /// Looks at one key of each.
  private func members(of group: GroupID, in family: ColumnFamily) throws(StorageError) -> [StorageID] {
    var found: [StorageID] = []
    var cursor = try cursor(family, lower: group.keys.lower, upper: group.keys.upper, pointPrefix: nil)
    while cursor.isValid {
      let member = group.storage(of: cursor.key)
      found.append(member)
      try cursor.seek(to: TabletSpan.everything.keys(in: member).upper)
    }
    return found
  }
}
