import KeyValueLayer
import Keys
import Operations
import Schema
import SessionState
import Values

/// Moves the rows of regional tables to the regions of their parents, and then the rows that follow these.
///
/// No value of a row changes, so no trigger, policy or constraint hears of it.
struct RowGathering {
  private let executor: Executor
  private let statement: WritingStatement
  private let keyValues: KeyValueTransaction

  private static let rowsAtOnce = 1_000

  init(_ executor: Executor) throws(SQLError) {
    self.executor = executor
    statement = try executor.writingStatement
    keyValues = try executor.keyValues
  }

  /// For rows that have just got their references.
  func gather(_ rows: [Row], of child: TableDescriptor, by key: ForeignKey) async throws(SQLError) {
    let numbers = try await locator(of: key, in: child).lock(referredToBy: rows)
    var strays: [[Int16]: [Row]] = [:]
    for case (let row, let home?) in zip(rows, numbers) {
      if let own = child.partitionNumber(of: row), own != home { strays[[own, home], default: []].append(row) }
    }
    for (way, rows) in strays.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      try await move(rows.map(key.values), of: child, by: key, from: [way[0]], to: way[1])
    }
  }

  /// For parents that have moved, or have given up their keys. Another row may have such a key by now.
  func gather(following changes: [RowChange], of parent: TableDescriptor, in child: TableDescriptor, by key: ForeignKey)
    async throws(SQLError)
  {
    let position = child.keyPositions[0]
    let references = changes.compactMap { change -> Row? in
      let removal = RowChange(old: change.old, new: nil)
      guard let gone = GoneKeys([removal], of: key, from: parent, in: child).deleted.first else { return nil }
      let likely = (change.new ?? change.old).flatMap(parent.partitionNumber).map(Datum.int2) ?? .null
      return child.row(of: gone.old + [likely], at: key.columns + [position])
    }
    let numbers = try await locator(of: key, in: child).lock(referredToBy: references)
    let isAligned = child.regionalRule?.alignedFrom != nil
    let sources =
      isAligned ? statement.deferred.scattered.numbers : Set(executor.catalog.tablespaces(ofRegional: child).keys)
    for home in Set(numbers.compactMap(\.self)).sorted() {
      let values = zip(references, numbers).filter { $1 == home }.map { key.values(in: $0.0) }
      try await move(values, of: child, by: key, from: sources.subtracting([home]), to: home)
    }
  }

  private func locator(of key: ForeignKey, in child: TableDescriptor) throws(SQLError) -> KeyLocator {
    KeyLocator(keys: try ReferencedKeys(of: key, on: child, in: executor.catalog), child: child, keyValues: keyValues)
  }

  /// Moves the rows that refer to some values.
  private func move(
    _ values: [[Datum]], of child: TableDescriptor, by key: ForeignKey, from sources: Set<Int16>, to home: Int16
  ) async throws(SQLError) {
    if sources.isEmpty { return }
    let checks = ForeignKeyChecks(key, of: child, keyValues)
    let wanted = values.map { values in
      var own = GoneKeys.Key(old: values, new: nil)
      own.partitions = sources
      return own
    }
    for part in try checks.parts(of: wanted) {
      while case let found = try await checks.newestRows(part, limit: Self.rowsAtOnce), !found.isEmpty {
        // A row may get another parent before it is locked.
        let rows = try await lock(found, of: child).filter { $1.isEqual(to: $0, at: key.columns) }.map(\.current)
        try await move(rows, of: child, to: home)
        try await Pace.yieldIfDue()
      }
    }
  }

  /// - Throws: 40001 above `READ COMMITTED`, where the snapshot lacks a row or has an older version of it.
  private func lock(_ rows: [Row], of table: TableDescriptor) async throws(SQLError) -> [(found: Row, current: Row)] {
    let isReadCommitted = keyValues.base.options.isolation == .readCommitted
    let keys = try rows.map { row throws(SQLError) in try table.documentKey(for: row) }
    let locked = try await keyValues.lock(
      keys, in: table, RowLocking(strength: .update, policy: .wait), seeing: isReadCommitted ? .newest : .snapshot)
    guard isReadCommitted || locked.count == keys.count else {
      throw SQLError.concurrentUpdate(
        detail: "Rows that follow another one to its region are newer than the transaction's snapshot.",
        hint: "Run the transaction again.")
    }
    return zip(rows, keys).compactMap { row, key in locked[key].map { (row, $0) } }
  }

  private func move(_ rows: [Row], of table: TableDescriptor, to home: Int16) async throws(SQLError) {
    let store = try RowStore(table, keyValues)
    let changes = rows.map { old in
      var new = old
      new[table.keyPositions[0]] = .int2(home)
      return RowChange(old: old, new: new)
    }
    let began = keyValues.mark()
    executor.limits.spillSources?.add(table.allKeys, in: executor.catalog)
    // The parent may itself wait for its own.
    let node = ProcessID.node(of: executor.facts.processID)
    let areEarly =
      statement.deferred.hasEarlyRows && executor.catalog.region(of: table, writtenAt: node)?.partition?.number == home
    try await store.write(changes, areEarly: areEarly)
    if !changes.isEmpty { executor.rowLockFlag?.noteMove(in: table.id, before: keyValues.mark()) }
    for change in changes {
      statement.deferred.scattered.note(change, of: table, followed: table.keyPositions)
      for moves in statement.moves where moves.table == table.id {
        try moves.note(change, of: table, began: began, written: keyValues.mark())
      }
    }
    for (child, key) in executor.catalog.followers(of: table) {
      try await gather(following: changes, of: table, in: child, by: key)
    }
  }
}
