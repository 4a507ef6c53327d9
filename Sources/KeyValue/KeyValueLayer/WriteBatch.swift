import Expressions
import Keys
import Operations
import Schema
import Values

/// Writes to keys of any relations, executed in the order in which they were added. A row holds its own key.
package struct WriteBatch: Sendable {
  package private(set) var mutations: [TableMutation] = []

  /// For a row and the entries of a few indexes.
  private static let firstRoom = 4

  package init() {}

  package var isEmpty: Bool { mutations.isEmpty }

  /// The batch fails with 23505 if one of the keys has a row.
  /// - Parameter areMoved: whether a delete has named the keys of these rows as its `newKeys`.
  package mutating func insert(_ rows: [Row], into relation: TableDescriptor, areMoved: Bool = false) {
    if rows.isEmpty { return }
    add(.insert(rows: rows, onConflict: .fail), to: relation)
    mutations[mutations.count - 1].movesRows = areMoved
  }

  /// Leaves a key that has a row as it is.
  package mutating func putIfAbsent(_ rows: [Row], into relation: TableDescriptor) {
    if !rows.isEmpty { add(.insert(rows: rows, onConflict: .doNothing), to: relation) }
  }

  /// Replaces what is at the rows' keys, unread. A key stays, so the write does not conflict with `FOR KEY SHARE`.
  /// - Precondition: no two of the rows have the same key.
  package mutating func put(_ rows: [Row], into relation: TableDescriptor) {
    if !rows.isEmpty { add(.insert(rows: rows, onConflict: .fail), to: relation, isBlind: true) }
  }

  /// Deletes rows that the caller knows to be there, unread.
  /// - Parameter areMoved: whether the rows come back under other keys. A transaction that waits for one of them then gets 40001.
  /// - Parameter newKeys: these keys, for the rows that stay in their partition.
  package mutating func delete(
    _ keys: [[UInt8]], from relation: TableDescriptor, areMoved: Bool = false, newKeys: [[UInt8]: [UInt8]] = [:]
  ) {
    if keys.isEmpty { return }
    add(.delete(.points(keys.sortedOnce), filter: nil), to: relation, isBlind: true)
    mutations[mutations.count - 1].movesRows = areMoved
    mutations[mutations.count - 1].newKeys = newKeys
  }

  /// Leaves no trace at a key that has no row.
  package mutating func deleteIfPresent(_ keys: [[UInt8]], from relation: TableDescriptor) {
    if !keys.isEmpty { add(.delete(.points(keys.sortedOnce), filter: nil), to: relation) }
  }

  /// Deletes only the rows that agree with one of `expected` in some columns.
  package mutating func delete(
    _ keys: [[UInt8]], from relation: TableDescriptor, ifSameAs expected: [Row], in positions: [Int]
  ) {
    if keys.isEmpty { return }
    let choices = expected.map { row -> Expression in
      .and(
        positions.map { position in
          let type = relation.columns[position].type
          return .not(.isDistinct(.column(position, type), .constant(row[position], type)))
        })
    }
    add(.delete(.points(keys.sortedOnce), filter: .or(choices)), to: relation)
  }

  /// Has the tablets check the rows of a table under a session's times and settings.
  package mutating func check(_ table: TableID, in session: SessionContext) {
    for place in mutations.indices where mutations[place].table == table && !mutations[place].isBlind {
      mutations[place].session = session
    }
  }

  /// Has streams of changes take all its rows as written together.
  package mutating func number(as step: UInt32) {
    for place in mutations.indices { mutations[place].stepNumber = step }
  }

  /// Has the leaders keep its writes in memory until the commit (`TableMutation.hasEarlyRows`).
  package mutating func markEarly() {
    for place in mutations.indices { mutations[place].hasEarlyRows = true }
  }

  package mutating func append(_ other: consuming WriteBatch) {
    if mutations.isEmpty { self = other } else { mutations += other.mutations }
  }

  private mutating func add(_ mutation: Mutation, to relation: TableDescriptor, isBlind: Bool = false) {
    if mutations.isEmpty { mutations.reserveCapacity(Self.firstRoom) }
    mutations.append(
      TableMutation(table: relation.id, schemaVersion: relation.version, mutation: mutation, returning: nil))
    mutations[mutations.count - 1].isBlind = isBlind
  }
}

extension [[UInt8]] {
  /// The positions of the keys, in key order.
  package var placesInKeyOrder: [Int] {
    guard count > 1 else { return [Int](indices) }
    let first = self[0]
    let shared = reduce(first.count) { shared, key in
      let end = Swift.min(shared, key.count)
      return (0..<end).first { key[$0] != first[$0] } ?? end
    }
    return KeyOrder.places(of: self, sharedCount: shared)
  }

  /// In key order, without repetitions.
  package var sortedOnce: Self {
    if count < 2 { return self }
    var keys: Self = []
    keys.reserveCapacity(count)
    for place in placesInKeyOrder where self[place] != keys.last { keys.append(self[place]) }
    return keys
  }
}
