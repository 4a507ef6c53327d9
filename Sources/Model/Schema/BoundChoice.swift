import Keys
import Values

/// Chooses where a tablet begins among the rows of a relation.
///
/// Every node has the bounds of all tablets, so a bound is not the key of a row. It is the shortest beginning of a key that divides
/// the rows fairly: what many keys have in common, and one byte more. Where some node may not hold the rows, it never has a whole
/// value, except for an integer at its end. Rows with the same first value then stay in one tablet.
package struct BoundChoice: Sendable {
  private let relation: TableDescriptor
  /// Whether a whole value must not be in a bound.
  package let isStrict: Bool
  /// Whether a bound may lie between rows with the same `HashTag`.
  package var partsTags = false

  package init(for relation: TableDescriptor, in catalog: CatalogSnapshot) {
    self.relation = relation
    isStrict = !catalog.forbiddenNodes(of: relation).isEmpty
  }

  /// The shortest beginning of a row's key that is fair. Where that has a whole value: the key itself, or nil if that is forbidden.
  package func bound(before row: [UInt8], isFair: ([UInt8]) -> Bool) -> [UInt8]? {
    if !partsTags, let tag = relation.primaryKey.tagRange(around: row) { return isFair(tag.lower) ? tag.lower : nil }
    let lengthMax = firstValue(of: row)?.lengthMax ?? row.count
    let lengths = stride(from: PrimaryKey.storageIDSize + 1, through: lengthMax, by: 1)
    if let length = lengths.first(where: { isFair(Array(row.prefix($0))) }) { return Array(row.prefix(length)) }
    return isStrict ? nil : row
  }

  /// A bound at or a little before one of some sampled keys, and behind an earlier one.
  /// - Parameters:
  ///   - rows: in order.
  ///   - share: how many of them a tablet gets.
  package func bound(at position: Int, of rows: [[UInt8]], share: Int) -> [UInt8]? {
    let row = rows[position]
    guard let previous = rows[..<position].lastIndex(where: { $0 != row }) else { return nil }
    let isExact = !isStrict && firstValue(of: row)?.isInteger != false
    for distance in [isExact ? 1 : share / 10, share] {
      let floor = rows[max(0, min(previous, position - distance))]
      if let found = bound(before: row, isFair: { KeyRange.isLess(floor, $0) }) { return found }
    }
    return nil
  }

  /// The first key behind all that have the same first value as a row's.
  package func end(ofFirstValueOf row: [UInt8]) -> [UInt8]? {
    firstValue(of: row).flatMap { KeyRange.successor(ofPrefix: Array(row.prefix($0.end))) }
  }

  package func hasWholeValue(_ bound: [UInt8]) -> Bool {
    firstValue(of: bound).map { bound.count > $0.lengthMax } ?? false
  }

  /// Where the first value of a key ends, and how long a bound may be to leave out a part of it. Row ids, numbers of
  /// partitions, NULL and booleans tell nothing. Nil where the key has no other value, or only the beginning of one.
  private func firstValue(of key: [UInt8]) -> (end: Int, lengthMax: Int, isInteger: Bool)? {
    var reader = KeyReader(key, offset: relation.primaryKey.headerSize)
    for part in relation.keyColumns(at: key) {
      let column = relation.columns[part.column]
      reader.skipTagHashes(in: key, of: relation.primaryKey)
      guard let value = try? reader.read(type: column.type, descending: part.descending) else { return nil }
      if case .rowID? = column.defaultValue { continue }
      if column.isHidden, case .int2 = value { continue }
      let end = reader.position
      switch value {
      case .null, .bool: continue
      case .int2, .int4, .int8: return (end, end, true)
      // Two bytes mark the end.
      case .text, .bytes: return (end, end - 3, false)
      default: return (end, end - 1, false)
      }
    }
    return nil
  }
}
