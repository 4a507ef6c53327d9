import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Finds the partitions that have the values of a global key to which some rows refer.
///
/// It first tries the partition in a row's own tablespace, so most checks ask no other region. A value may move between two locks. So
/// only a read of all partitions at one time says that there is none.
struct KeyLocator {
  let keys: ReferencedKeys
  let child: TableDescriptor
  let keyValues: KeyValueTransaction

  /// Locks the keys that are there now.
  /// - Parameter looksFurther: false to try only the partitions in the rows' own tablespaces.
  /// - Returns: the number of a partition for each row; nil where it refers to nothing that is there.
  func lock(referredToBy rows: [Row], looksFurther: Bool = true) async throws(SQLError) -> [Int16?] {
    var numbers = nearest(to: rows)
    var open = rows.indices.filter { (try? keys.documentKey(referredToBy: rows[$0])) != nil }
    var found = [Int16?](repeating: nil, count: rows.count)
    while !open.isEmpty {
      let wanted = open.map { key(of: rows[$0], in: numbers[$0]) }
      let pinned = try await keys.pin(wanted.compactMap(\.self), in: keyValues, mayWait: true)
      for (place, key) in zip(open, wanted) where key.map(pinned.contains) == true { found[place] = numbers[place] }
      guard looksFurther else { break }
      open.removeAll { found[$0] != nil }
      let newest = try await keys.partitions(referredToBy: open.map { rows[$0] }) { read throws(SQLError) in
        try await keyValues.base.read(
          keyValues.current(read), seeing: .newest(), locking: nil, deadline: keyValues.deadline
        ).all()
      }
      for (place, number) in zip(open, newest) { numbers[place] = number }
      open.removeAll { numbers[$0] == nil }
      try Pace.checkCancellation()
    }
    return found
  }

  /// The same in the transaction's snapshot, without locks.
  /// - Parameter likely: for each row, where to look first.
  func inSnapshot(referredToBy rows: [Row], likely: [Int16?]) async throws(SQLError) -> [Int16?] {
    let wanted = zip(rows, likely).map(key)
    let present = Set(try await keyValues.present(wanted.compactMap(\.self), in: keys.target))
    let others = rows.indices.filter { wanted[$0].map(present.contains) != true }
    let elsewhere = try await keys.partitions(referredToBy: others.map { rows[$0] }) { read throws(SQLError) in
      try await keyValues.base.read(
        keyValues.current(read), seeing: .snapshot, locking: nil, deadline: keyValues.deadline
      ).all()
    }
    var numbers = likely
    for (place, number) in zip(others, elsewhere) { numbers[place] = number }
    return numbers
  }

  private func key(of row: Row, in number: Int16?) -> [UInt8]? {
    number.flatMap { try? keys.documentKey(referredToBy: row, in: $0) }
  }

  private func nearest(to rows: [Row]) -> [Int16?] {
    let catalog = keyValues.base.catalog
    let candidates = catalog.partitions(of: keys.referenced).filter { !$0.isDivided }
    var known: [Int16?: Int16?] = [:]
    return rows.map { row in
      let own = child.partitionNumber(of: row)
      if let number = known[own] { return number }
      let holder = catalog.partitions(of: child).first { $0.partition?.number == own } ?? child
      let number = candidates.first { $0.tablespace == holder.tablespace }?.partition?.number
      known[own] = .some(number)
      return number
    }
  }
}
