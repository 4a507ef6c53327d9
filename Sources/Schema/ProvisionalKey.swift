import Values

/// A row id that is made from an integer of its row, and has that integer's key bytes.
///
/// Earlier releases gave the rows of a first load such ids. It is a row id like any other: it stays when the column changes.
///
/// Other row ids are UUIDs of version 7. They come behind these, as values and as key bytes.
package enum ProvisionalKey {
  private static let signBit: UInt64 = 1 << 63

  /// Nil unless the value is an `integer` or a `bigint`. The high half is the value's size in bytes.
  package static func rowID(for value: Datum) -> UUIDValue? {
    switch value {
    case .int4(let number): UUIDValue(high: 4, low: UInt64(bitPattern: Int64(number)) ^ signBit)
    case .int8(let number): UUIDValue(high: 8, low: UInt64(bitPattern: number) ^ signBit)
    default: nil
    }
  }

  /// The value and type whose key bytes stand for a value of a key column.
  static func stored(_ value: Datum, of column: borrowing ColumnDescriptor) -> (value: Datum, type: SQLType) {
    guard case .uuid(let id) = value, id.high == 4 || id.high == 8, case .rowID? = column.defaultValue else {
      return (value, column.type)
    }
    let number = Int64(bitPattern: id.low ^ signBit)
    return id.high == 4 ? (.int4(Int32(truncatingIfNeeded: number)), .int4) : (.int8(number), .int8)
  }
}
