import Keys
import Schema
import Values

/// The rows that a foreign key with `PERIOD` refers to. Those with a row's other values have to cover its period together.
///
/// They are the rows that would conflict with it under the referenced key `WITHOUT OVERLAPS`, so that key's index finds them.
package struct ReferencedPeriods {
  /// Gets the rows that overlap, and returns those that the check may rely on.
  package typealias Keeper = ([Row]) async throws(SQLError) -> [Row]

  private let keys: ReferencedKeys
  private let exclusion: Exclusion
  private let position: Int
  private let referencedPosition: Int

  package var referenced: TableDescriptor { keys.referenced }

  package init(of key: ForeignKey, on table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
    keys = try ReferencedKeys(of: key, on: table, in: catalog)
    guard let index = keys.referenced.index(relation: keys.target.id), index.isTemporal else {
      throw SQLError(.internalError, "constraint \"\(key.name)\" refers to no key WITHOUT OVERLAPS")
    }
    exclusion = try Exclusion(index, of: keys.referenced, in: catalog)
    position = key.columns[key.columns.count - 1]
    referencedPosition = key.referencedColumns[key.columns.count - 1]
  }

  /// - Returns: the places of the rows that break the foreign key, each with error 23503.
  package func violations(by rows: [Row], reading read: Exclusion.Reader, keeping keep: Keeper = { $0 })
    async throws(SQLError) -> [(index: Int, error: SQLError)]
  {
    var found: [(index: Int, error: SQLError)] = []
    for (index, gap) in try await gaps(of: rows, reading: read, keeping: keep).enumerated() {
      do throws(SQLError) {
        guard try keys.refers(rows[index]) else { continue }
        // No row covers an empty period.
        let isEmpty = try Multirange(rows[index][position]).ranges.isEmpty
        if isEmpty || !gap.ranges.isEmpty { throw keys.missing(for: rows[index]) }
      } catch { found.append((index, error)) }
    }
    return found
  }

  /// For each row, the part of its period that no referenced row covers.
  package func gaps(of rows: [Row], reading read: Exclusion.Reader, keeping keep: Keeper) async throws(SQLError)
    -> [Multirange]
  {
    var gaps: [Multirange] = []
    for start in stride(from: 0, to: rows.count, by: Exclusion.rowsPerLookup) {
      let part = rows[start...].prefix(Exclusion.rowsPerLookup)
      let wanted = try part.map { row throws(SQLError) in
        (try? keys.refers(row)) == true ? try keys.placedRow(for: row) : nil
      }
      let stored = try await keep(try await exclusion.rivals(of: wanted.compactMap(\.self), reading: read))
      for (row, own) in zip(part, wanted) {
        var covered: [RangeValue] = []
        for rival in try exclusion.rivals(of: own.map { [$0] } ?? [], among: stored) {
          covered += try Multirange(rival[referencedPosition]).ranges
        }
        let period = row[position].isNull ? try Multirange([]) : try Multirange(row[position])
        gaps.append(try period.subtracting(try Multirange(covered)))
      }
    }
    return gaps
  }
}
