package import Coding

// A document is stored and sent as its text, or as its binary form with a checksum behind it. The first byte tells which: no text
// begins with a tag.

extension JSONB {
  private static var checksumSize: Int { 4 }

  package init(stored: Span<UInt8>) throws(CodingError) {
    guard let document = stored.withUnsafeBufferPointer(Self.read) else { throw .malformed(what: "jsonb") }
    self = document
  }

  private static func read(_ stored: UnsafeBufferPointer<UInt8>) -> JSONB? {
    guard let first = stored.first else { return nil }
    guard first < UInt8(ascii: " ") else { return try? parse(stored: Array(stored)) }
    guard stored.count > checksumSize else { return nil }
    let bytes = UnsafeBufferPointer(rebasing: stored.dropLast(checksumSize))
    let checksum = UnsafeRawBufferPointer(stored).loadUnaligned(fromByteOffset: bytes.count, as: UInt32.self)
    return UInt32(littleEndian: checksum) == self.checksum(of: bytes) ? JSONB(bytes: Array(bytes)) : nil
  }

  private static func parse(stored text: [UInt8]) throws(SQLError) -> JSONB? {
    guard (try? UTF8Span(validating: text.span)) != nil else { return nil }
    var builder = Builder(isStored: true)
    var parser = JSONParser(text, depthMax: builder.depthMax, typeName: "json")
    try parser.parseDocument(into: &builder)
    return try builder.finish()
  }

  /// Words go through four sums in turn, which the processor computes side by side. So it takes about as long as a copy.
  fileprivate static func checksum(of bytes: UnsafeBufferPointer<UInt8>) -> UInt32 {
    @inline(__always)
    func mixed(_ sum: UInt64, _ word: UInt64) -> UInt64 { ((sum ^ word) &* 0x9e37_79b9_7f4a_7c15).byteSwapped }
    var sums: (UInt64, UInt64, UInt64, UInt64) = (UInt64(bytes.count), 1, 2, 3)
    let (raw, wordCount) = (UnsafeRawBufferPointer(bytes), bytes.count / 8)
    for index in 0..<wordCount {
      let word = UInt64(littleEndian: raw.loadUnaligned(fromByteOffset: 8 * index, as: UInt64.self))
      sums = (sums.1, sums.2, sums.3, mixed(sums.0, word))
    }
    var rest: UInt64 = 0
    for index in 8 * wordCount..<bytes.count { rest = rest << 8 | UInt64(bytes[index]) }
    return UInt32(truncatingIfNeeded: mixed(mixed(mixed(mixed(mixed(1, rest), sums.0), sums.1), sums.2), sums.3))
  }
}

extension ByteWriter {
  /// Without its length.
  package mutating func writeRaw(_ document: JSONB) {
    guard writesBinaryJSON else { return document.root.write(into: &bytes) }
    // A very large document takes the shorter form, so that it fits every row that its text fits.
    if document.byteCount > 8 << 20, case let text = document.description, text.utf8.count < document.byteCount {
      return writeRaw(text.utf8)
    }
    bytes.append(contentsOf: document.bytes)
    writeFixed(document.bytes.withUnsafeBufferPointer(JSONB.checksum))
  }

  mutating func write(_ document: JSONB) {
    guard writesBinaryJSON, document.byteCount <= 8 << 20 else { return write(document.description) }
    writeCount(document.byteCount + MemoryLayout<UInt32>.size)
    writeRaw(document)
  }
}
