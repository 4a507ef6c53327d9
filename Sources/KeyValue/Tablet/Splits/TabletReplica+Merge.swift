import Keys
import Schema
import Storage

/// How a tablet takes over the rows of two others; the whole of it stands on the module's page, "A merge".
extension TabletReplica {
  /// The tablet that takes this one over, or has done so, as the log says.
  var successor: TabletID? { cuts.last.flatMap { $0.leavesNothing ? $0.child : nil } }

  /// What an entry of the log means for merges.
  func merge(_ effect: LoggedEffect, into batch: inout WriteBatch) {
    switch effect {
    case .surrender(let successor):
      cuts.append(TabletCut(key: [], child: successor))
      relations = [:]
      probe("a tablet is surrendered to another one")
    case .resume(let successor):
      // It may have been said twice.
      guard self.successor == successor else { return }
      cuts.removeLast()
      durableCutCount = min(durableCutCount, cuts.count)
      relations = [:]
      probe("a tablet goes on, since its merge was given up")
    case .takeOver(let rows):
      for version in rows.versions { batch.put(.regular, key: version.key, value: version.value) }
      garbage.tookOver(rows.versions)
      recentWrites = nil
      historyCutoff = max(historyCutoff, rows.historyCutoff)
      if rows.isLast { batch.put(.regular, key: Self.completeKey, value: []) }
    case .write, .stage, .spill, .decide, .resolve, .resolveSpilled, .forget, .split, .handOver, .ingest: break
    }
  }

  /// Where a tablet keeps, beside `TabletMeta`, that it has all that it was to take over. A leader with an older catalog would
  /// otherwise copy the rows again, and bring back what was deleted since.
  private static let completeKey: [UInt8] = [0, 0, 0, 0, 0x74]

  func hasTakenOverAll() throws(StorageError) -> Bool { try store?.get(.regular, Self.completeKey) != nil }

  // MARK: At the leader

  var use: TabletUse {
    TabletUse(
      bytes: UInt64((store?.approximateSize ?? 0) + (store?.memtableBytes ?? 0)), quietLooks: origins.quietLooks)
  }

}
