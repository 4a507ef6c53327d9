import Values

/// Several groupings of the same rows.
package struct GroupingSets: Sendable {
  /// The keys of each, by their places among all keys.
  package var sets: [Set<Int>]
  package var keyCount: Int

  package init(_ sets: [Set<Int>], keyCount: Int, isDistinct: Bool) {
    var known: Set<Set<Int>> = []
    self.sets = isDistinct ? sets.filter { known.insert($0).inserted } : sets
    self.keyCount = keyCount
  }
}
