import Keys
import Operations
import Runtime
import Schema
import SessionRegistry
import Values

/// Small tablets that lie next to each other are made one, by hand.
struct TabletMerges {
  let dataPlane: any DataPlane
  let loop: any Loop
  let deadline: Deadline?

  /// Merges a tablet with the next one, or the last one with the one before it.
  /// - Returns: the number of the tablet that has taken their place.
  func mergeTablet(_ number: Int64) async throws(SQLError) -> Datum {
    let catalog = dataPlane.catalog
    guard let tablet = catalog.tablets[TabletID(UInt64(bitPattern: number))], catalog.isCurrent(tablet) else {
      throw SQLError(
        .undefinedObject, "there is no tablet \(number)", hint: "SELECT tablet_id FROM sys.tablets lists them.")
    }
    guard
      let neighbour = catalog.neighbour(after: tablet)
        ?? catalog.tablets.values.first(where: {
          $0.table == tablet.table && catalog.neighbour(after: $0)?.id == tablet.id
        })
    else {
      throw SQLError(.objectNotInPrerequisiteState, "tablet \(number) has no neighbour to be merged with")
    }
    return .int8(Int64(bitPattern: try await merge(tablet, neighbour).rawValue))
  }

  /// Merges the tablets of a table, two neighbours at a time, until there is one, or the others are too large.
  /// - Returns: how many are left.
  func mergeTablets(of table: TableID) async throws(SQLError) -> Datum {
    func tablets() throws(SQLError) -> [TabletDescriptor] {
      let catalog = dataPlane.catalog
      guard let table = catalog.tables[table], table.isTable else {
        throw SQLError(.undefinedTable, "there is no table with the OID \(table.rawValue)")
      }
      return catalog.parts(of: table).map(\.tablet)
    }
    var position = 0
    while case let all = try tablets(), position + 1 < all.count {
      do throws(SQLError) {
        _ = try await merge(all[position], all[position + 1])
      } catch {
        guard error.state == .objectNotInPrerequisiteState else { throw error }
        position += 1
      }
    }
    return .int8(Int64(try tablets().count))
  }

  /// Both are copied through the log of a new one while they serve no statement.
  private static let mergedBytesMax: UInt64 = 16 << 20

  private func merge(_ first: TabletDescriptor, _ second: TabletDescriptor) async throws(SQLError) -> TabletID {
    let ids = [first.id, second.id]
    let large = await dataPlane.clusterStatus().tablets.first {
      ids.contains($0.tablet.id) && $0.sizeBytes > Self.mergedBytesMax
    }
    if let large {
      throw SQLError(
        .objectNotInPrerequisiteState, "tablet \(large.tablet.id.rawValue) is too large to be merged",
        detail: "It has \(large.sizeBytes >> 20) MiB, and may have \(Self.mergedBytesMax >> 20).")
    }
    _ = try await dataPlane.change(.mergeTablets(.plan(first.id, second.id)), deadline: deadline)
    while dataPlane.catalog.tablets[first.id]?.successor != nil {
      guard await loop.sleep(nanoseconds: 10_000_000) else { throw RunningStatement.Reason.userRequest.error }
    }
    let lower = KeyRange.isLess(first.lower, second.lower) ? first.lower : second.lower
    let new = dataPlane.catalog.tablets.values.first {
      $0.lower == lower && $0.table == first.table && !$0.bounds.isEmpty && !ids.contains($0.id)
    }
    guard let new else {
      throw SQLError(
        .objectNotInPrerequisiteState, "tablets \(first.id.rawValue) and \(second.id.rawValue) could not be merged now",
        detail: "Transactions had something there, or a replica was not in reach. Nothing was changed.",
        hint: "Try again in a moment.")
    }
    return new.id
  }
}
