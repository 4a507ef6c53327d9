import Values

/// `COPY … (FORMAT binary)`: a signature, flags and an extension; for each row the number of its fields, and each behind its length;
/// then −1 (PostgreSQL manual, COPY, "Binary Format").
enum BinaryCopy {
  static let signature: [UInt8] = Array("PGCOPY\n".utf8) + [0xff, 0x0d, 0x0a, 0x00]
  /// The signature, no flags, and no extension.
  static let header = signature + [UInt8](repeating: 0, count: 8)
  static let trailer: [UInt8] = [0xff, 0xff]
}

extension CopyReader {
  /// The next row; nil if more input is needed, or behind the last one.
  mutating func nextBinary() throws(SQLError) -> CopyRow? {
    if !hasHeader {
      guard try skipHeader() else { return nil }
    }
    guard let count = peek(2, at: 0) else { return try requireEnd() }
    if count == 0xffff {
      finishBinary(consuming: 2)
      return nil
    }
    guard count == columns.count else {
      throw SQLError(.badCopyFileFormat, "row field count is \(count), expected \(columns.count)")
        .in("COPY \(table), line \(line + 1)")
    }
    var offset = 2
    var fields: [ArraySlice<UInt8>?] = []
    fields.reserveCapacity(count)
    for _ in 0..<count {
      guard let length = peek(4, at: offset) else { return try requireEnd() }
      offset += 4
      if length == 0xffff_ffff {
        fields.append(nil)
        continue
      }
      guard length <= Self.rowBytesMax else {
        throw SQLError(.badCopyFileFormat, "invalid field size").in("COPY \(table), line \(line + 1)")
      }
      guard let field = ahead(length, at: offset) else { return try requireEnd() }
      fields.append(field)
      offset += length
    }
    let raw = take(offset)
    return CopyRow(fields: [], binary: fields, line: line, raw: raw)
  }

  private mutating func skipHeader() throws(SQLError) -> Bool {
    let count = BinaryCopy.header.count
    guard let found = ahead(count, at: 0) else {
      if isAtEnd { throw SQLError(.badCopyFileFormat, "COPY file signature not recognized") }
      return false
    }
    guard found.starts(with: BinaryCopy.signature) else {
      throw SQLError(.badCopyFileFormat, "COPY file signature not recognized")
    }
    let flags = peek(4, at: BinaryCopy.signature.count) ?? 0
    guard flags >> 16 == 0 else {
      throw SQLError(.badCopyFileFormat, "unrecognized critical flags in COPY file header")
    }
    let extensionLength = peek(4, at: BinaryCopy.signature.count + 4) ?? 0
    guard extensionLength <= Self.rowBytesMax, ahead(count + extensionLength, at: 0) != nil else {
      if isAtEnd || extensionLength > Self.rowBytesMax {
        throw SQLError(.badCopyFileFormat, "invalid COPY file header (wrong length)")
      }
      return false
    }
    passHeader(count + extensionLength)
    return true
  }

  /// What is here is no whole row.
  private func requireEnd() throws(SQLError) -> CopyRow? {
    if isAtEnd, ahead(1, at: 0) != nil {
      throw SQLError(.badCopyFileFormat, "unexpected EOF in COPY data").in("COPY \(table), line \(line + 1)")
    }
    return nil
  }

  /// An unsigned number in network order.
  private func peek(_ width: Int, at offset: Int) -> Int? {
    ahead(width, at: offset)?.reduce(0) { $0 << 8 | Int($1) }
  }
}
