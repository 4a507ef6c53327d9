import Values

/// A row id that is made from an integer of its row, and has that integer's key bytes.
///
/// Earlier releases gave the rows of a first load such ids. It is a row id like any other: it stays when the column changes.
///
/// Other row ids are UUIDs of version 7. They come behind these, as values and as key bytes.
package enum ProvisionalKey {
  private static let signBit: UInt64 = 1 << 63

  /// The value and type whose key bytes stand for a row id; nil for an ordinary row id.
  static func stored(_ value: Datum) -> (value: Datum, type: SQLType)? {
    guard case .uuid(let id) = value, id.high == 4 || id.high == 8 else { return nil }
    let number = Int64(bitPattern: id.low ^ signBit)
    return id.high == 4 ? (.int4(Int32(truncatingIfNeeded: number)), .int4) : (.int8(number), .int8)
  }
}
