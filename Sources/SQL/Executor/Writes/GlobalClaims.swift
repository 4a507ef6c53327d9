import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// The values of global keys that one batch of writes takes ("Global keys" on the page about writes).
///
/// A writer stores its entries, and then probes for their rivals. So of two writers of one value, at least one meets the other.
struct GlobalClaims {
  private var claims: [(key: GlobalKey, entries: [Row], rows: [Row])] = []

  /// A leader ends waits with its next tick, so shorter times would not differ.
  private static let firstWaitMillisecondsMax: UInt64 = 200

  var isEmpty: Bool { claims.isEmpty }

  /// - Parameter released: the rows whose entries the same batch removes. A value that passes on within a batch was never free.
  mutating func add(_ rows: [Row], releasing released: [Row], of key: GlobalKey, _ maker: IndexEntries) throws(SQLError)
  {
    var kept: Set<[UInt8]> = []
    // Until the index is ready, an old row may have duplicates.
    for row in released where key.index.state == .ready {
      if let entry = try maker.entry(for: row), let identity = try key.identity(of: entry) { kept.insert(identity) }
    }
    var entries: [Row] = []
    var claimants: [Row] = []
    for row in rows {
      guard let entry = try maker.entry(for: row), let identity = try key.identity(of: entry) else { continue }
      guard kept.remove(identity) == nil else { continue }
      entries.append(entry)
      claimants.append(row)
    }
    if !entries.isEmpty { claims.append((key, entries, claimants)) }
  }

  func filter(_ isKept: (IndexDescriptor, Row) -> Bool) -> GlobalClaims {
    GlobalClaims(
      claims: claims.compactMap { key, entries, rows in
        let places = rows.indices.filter { isKept(key.index, rows[$0]) }
        return places.isEmpty ? nil : (key, places.map { entries[$0] }, places.map { rows[$0] })
      })
  }

  /// - Parameter write: stores the batch. It runs again after a rollback.
  /// - Throws: 23505 where an entry has a rival.
  func make(
    in keyValues: KeyValueTransaction, sparing spared: SparedProbes?, by write: () async throws(SQLError) -> Void
  )
    async throws(SQLError)
  {
    var attempt: UInt64 = 0
    while true {
      let mark = keyValues.mark()
      try await write()
      let verdict = spared?.judge(self)
      if let verdict { try await spared?.raiseMarks(of: verdict) }
      do throws(SQLError) {
        let probe = Self.probe(attempt, of: keyValues.base.id)
        if let refusal = try await (verdict?.claims ?? self).refusal(probe, in: keyValues) { throw refusal }
        if let verdict { spared?.settle(verdict) }
        return
      } catch {
        guard error.state == .lockNotAvailable else { throw error }
      }
      // The other writer may be waiting for these entries.
      try await keyValues.rollback(to: mark)
      _ = try await rivals(.waiting, in: keyValues)
      try Pace.checkCancellation()
      attempt += 1
    }
  }

  /// The claims of the indexes in front of one. PostgreSQL reports the first index that refuses a row.
  func before(_ name: String?, of table: TableDescriptor) -> GlobalClaims {
    let place = table.indexes.firstIndex { $0.name == name } ?? 0
    let earlier = table.indexes[..<place].map(\.relation)
    return GlobalClaims(claims: claims.filter { earlier.contains($0.key.relation.id) })
  }

  /// The error for the first entry that has a rival.
  func refusal(_ probe: KeyProbe, in keyValues: KeyValueTransaction) async throws(SQLError) -> SQLError? {
    let found = try await rivals(probe, in: keyValues)
    for (key, entries, _) in claims {
      guard let entry = try key.duplicates(among: entries, meeting: found[key.relation.id] ?? []).first else {
        continue
      }
      return key.relation.uniqueViolation(by: entry, keyValues.base.catalog.labeling())
    }
    guard found.isEmpty else { throw SQLError(.internalError, "a probe has found an entry that it has not asked for") }
    return nil
  }

  /// By the relations that have some. One round of requests serves all keys.
  func rivals(_ probe: KeyProbe, in keyValues: KeyValueTransaction) async throws(SQLError) -> [TableID: [Row]] {
    let parts = claims.map { $0.key.parts(of: $0.entries) }
    var rivals: [TableID: [Row]] = [:]
    for round in 0..<(parts.map(\.count).max() ?? 0) {
      var reads: [TableRead] = []
      for (claim, own) in zip(claims, parts) where round < own.count {
        // COPY writes on its session's loop.
        if own[round].count * claim.key.numbers.count > 500 { try await Pace.yieldIfDue() }
        reads.append(try claim.key.read(rivalsOf: own[round]))
      }
      for (read, found) in zip(reads, try await keyValues.probe(reads, probe)) where !found.isEmpty {
        rivals[read.table, default: []] += found
      }
    }
    return rivals
  }

  /// Of two writers that wait for each other, the one with the shorter time gives way. The times are scattered, and more so after a tie.
  private static func probe(_ attempt: UInt64, of transaction: TransactionID) -> KeyProbe {
    let scattered = (transaction.hashedNumber &* (2 &* attempt &+ 1) &* 0x9e37_79b9_7f4a_7c15) >> 32
    return .brief(milliseconds: UInt32(scattered % (firstWaitMillisecondsMax << min(attempt, 4))))
  }
}
