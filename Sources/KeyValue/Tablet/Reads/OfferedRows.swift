import Keys
import MVCC
import Schema
import Values

/// A read offer as one read uses it.
struct OfferedView {
  var offer: ReadOffer
  var time: HybridTime
  var catalog: CatalogSnapshot
  /// `ReadOffers.rewriteCount` before the offer was taken.
  var rewriteCount: UInt64

  /// Nil unless the relation is current, and the leader has served it under this catalog.
  func reader(of table: TableID, version: UInt32) -> (reader: RowReader, bounds: [KeyRange])? {
    guard let held = offer.relations[table], held.catalogVersion == catalog.version,
      held.codec.table.version == version,
      catalog.readableRelation(table, version: version)?.until == .max
    else { return nil }
    return (RowReader(store: offer.store, codec: held.codec, historyCutoff: offer.historyCutoff), held.bounds)
  }
}

/// What a whole query sees of a tablet through a read offer.
final class OfferedRows: LeaderRows {
  private let view: OfferedView
  private var relations: [(id: TableID, reader: RowReader, bounds: [KeyRange])] = []
  private(set) var rowsRead = 0

  init(_ view: OfferedView) { self.view = view }

  /// No client sees it: the query runs again on the tablet's loop.
  private static var stopped: SQLError { SQLError(.programLimitExceeded, "the query needs the tablet's loop") }

  func read(_ relation: RelationUse, at key: [UInt8], into row: inout Row) throws(SQLError) -> Bool {
    let reader = try reader(of: .points([key]), in: relation)
    do throws(MVCCError) {
      guard try reader.get(key, at: view.time, columns: relation.columns, into: &row) else { return false }
    } catch { throw Self.stopped }
    rowsRead += 1
    return true
  }

  func scan(
    _ relation: RelationUse, _ ranges: [KeyRange], isBackward: Bool, versionsMax: Int, into row: inout Row,
    _ take: (Row) throws(SQLError) -> Bool
  ) throws(SQLError) -> ScanEnd {
    let reader = try reader(of: .ranges(ranges), in: relation)
    do throws(MVCCError) {
      return try reader.scan(
        ranges, isBackward: isBackward, at: view.time, columns: relation.columns, versionsMax: versionsMax, into: &row
      ) { row throws(SQLError) in
        rowsRead += 1
        return try take(row)
      }
    } catch { throw Self.stopped }
  }

  func intersect(_ relation: RelationUse, _ ranges: [KeyRange], stepsMax: Int) throws(SQLError) -> Intersection? {
    let reader = try reader(of: .ranges(ranges), in: relation)
    do throws(MVCCError) { return try reader.intersect(ranges, at: view.time, stepsMax: stepsMax) } catch {
      throw Self.stopped
    }
  }

  private func reader(of selection: KeySelection, in use: RelationUse) throws(SQLError) -> RowReader {
    if !relations.contains(where: { $0.id == use.table }) {
      guard let (reader, bounds) = view.reader(of: use.table, version: use.version) else { throw Self.stopped }
      let dead = use.partitionsKnownFrom == nil ? [] : view.catalog.rangesOfDroppedPartitions(in: reader.codec.table)
      relations.append((use.table, reader, dead.isEmpty ? bounds : bounds.subtracting(dead)))
    }
    guard let relation = relations.first(where: { $0.id == use.table }), selection.isWithin(relation.bounds),
      view.offer.has(selection)
    else { throw Self.stopped }
    return relation.reader
  }
}
