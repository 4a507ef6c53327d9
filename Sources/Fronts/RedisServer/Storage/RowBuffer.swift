import KeyValueLayer
import Keys
import Values

/// The changes of some commands, laid over their source until they are written as one batch.
final class RowBuffer {
  struct Change {
    let table: KeyTable
    /// Nil for a deletion.
    let row: Row?
  }

  /// A place to roll back to.
  struct Mark {
    fileprivate var count = 0
    fileprivate var byteCount = 0
  }

  private(set) var changes: [Bytes: Change] = [:]
  /// Of all changes, also those that later ones have replaced.
  private(set) var byteCount = 0
  private var journal: [(key: Bytes, before: Change?)] = []

  // MARK: Writes

  func reserve(count: Int) {
    changes.reserveCapacity(count)
    journal.reserveCapacity(count)
  }

  func set(_ row: Row?, at key: Bytes, in table: KeyTable) {
    byteCount += key.count + (row?.storedBytes ?? 2 * RedisLimits.overheadBytes)
    journal.append((key, changes.updateValue(Change(table: table, row: row), forKey: key)))
  }

  var mark: Mark { Mark(count: journal.count, byteCount: byteCount) }

  func rollBack(to mark: Mark) {
    while journal.count > mark.count, let (key, before) = journal.popLast() { changes[key] = before }
    byteCount = mark.byteCount
  }

  /// The changes as blind writes, in key order. Earlier marks are void afterwards.
  func takeBatches(bytesMax: Int = .max) -> [WriteBatch] {
    var batches: [WriteBatch] = []
    let (keys, values) = (Array(changes.keys), Array(changes.values))
    var rest = keys.placesInKeyOrder[...]
    while let first = rest.first {
      let table = values[first].table
      var (puts, deletions, room): ([Row], [Bytes], Int) = ([], [], bytesMax)
      puts.reserveCapacity(rest.count)
      while room > 0, let place = rest.first, values[place].table === table {
        if let row = values[place].row { puts.append(table.padded(row)) } else { deletions.append(keys[place]) }
        room -= keys[place].count + (values[place].row?.storedBytes ?? 0)
        rest.removeFirst()
      }
      var batch = WriteBatch()
      batch.put(puts, into: table.relation)
      batch.delete(deletions, from: table.relation)
      batches.append(batch)
    }
    (changes, journal, byteCount) = ([:], [], 0)
    return batches
  }

  // MARK: Reads

  /// - Parameter fetch: gets the places of the keys that have no change.
  func rows(at keys: [Bytes], fetch: ([Int]) throws -> [Row?]) rethrows -> [Row?] {
    if changes.isEmpty { return try fetch(Array(keys.indices)) }
    var rows = [Row?](repeating: nil, count: keys.count)
    var missing: [Int] = []
    for place in keys.indices {
      if let change = changes[keys[place]] { rows[place] = change.row } else { missing.append(place) }
    }
    if missing.isEmpty { return rows }
    for (place, row) in zip(missing, try fetch(missing)) { rows[place] = row }
    return rows
  }

  /// A page of the source with the changes that fall into it.
  /// - Returns: the rows, and what is left of the range.
  func merging(_ page: Page, of query: PageQuery) throws -> (rows: [Row], rest: KeyRange?) {
    var covered = query.range
    var rest: KeyRange?
    if !page.isLast, let last = page.rows.last {
      let key = try query.table.documentKey(for: last)
      // No document key begins with another one, so this is the next possible key.
      let cut = query.isBackward ? key : KeyRange.successor(ofPrefix: key) ?? covered.upper
      let (below, above) = (KeyRange(lower: covered.lower, upper: cut), KeyRange(lower: cut, upper: covered.upper))
      (covered, rest) = query.isBackward ? (above, below) : (below, above)
    }
    var merged: [(key: Bytes, row: Row?)] = changes.compactMap {
      covered.contains($0.key) && query.parts?.contains($0.key) != false ? ($0.key, $0.value.row) : nil
    }
    if merged.isEmpty { return (page.rows, rest) }
    for row in page.rows {
      let key = try query.table.documentKey(for: row)
      if changes[key] == nil { merged.append((key, row)) }
    }
    merged.sort { KeyRange.isLess($0.key, $1.key) }
    let rows = merged.compactMap(\.row)
    return (query.isBackward ? rows.reversed() : rows, rest)
  }
}
