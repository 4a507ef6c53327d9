import Expressions
import Values

/// The text forms of `encode` and `decode`.
private enum ByteEncoding {
  case hex, base64, escape

  init(_ name: String) throws(SQLError) {
    switch name.lowercased() {
    case "hex": self = .hex
    case "base64": self = .base64
    case "escape": self = .escape
    default: throw SQLError(.invalidParameterValue, "unrecognized encoding: \"\(name)\"")
    }
  }

  func encode(_ bytes: [UInt8]) -> String {
    switch self {
    case .hex: hexadecimal(bytes)
    case .base64: encodeBase64(bytes)
    case .escape: encodeEscape(bytes)
    }
  }

  func decode(_ text: String) throws(SQLError) -> [UInt8] {
    switch self {
    case .hex: try decodeHex(text)
    case .base64: try decodeBase64(text)
    case .escape: try decodeEscape(Array(text.utf8))
    }
  }
}

private let base64Digits = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

/// Lines of 76 characters, as MIME has them.
func encodeBase64(_ bytes: [UInt8]) -> String {
  var out: [UInt8] = []
  var column = 0
  for start in stride(from: 0, to: bytes.count, by: 3) {
    if column == 76 {
      out.append(UInt8(ascii: "\n"))
      column = 0
    }
    let count = min(3, bytes.count - start)
    let group = (0..<3).reduce(UInt32(0)) { $0 << 8 | ($1 < count ? UInt32(bytes[start + $1]) : 0) }
    for index in 0..<4 {
      out.append(index <= count ? base64Digits[Int(group >> UInt32(18 - 6 * index) & 63)] : UInt8(ascii: "="))
    }
    column += 4
  }
  return String(decoding: out, as: UTF8.self)
}

func decodeBase64(_ text: String) throws(SQLError) -> [UInt8] {
  var (out, group, count, padding) = ([UInt8](), UInt32(0), 0, 0)
  for byte in text.utf8 {
    switch byte {
    case 0x20, 0x09, 0x0a, 0x0d: continue
    case UInt8(ascii: "="):
      padding += 1
      guard padding <= 2, count >= 2 else {
        throw SQLError(.invalidParameterValue, "unexpected \"=\" while decoding base64 sequence")
      }
      group <<= 6
    default:
      guard padding == 0, let digit = base64Digits.firstIndex(of: byte) else {
        throw SQLError(
          .invalidParameterValue,
          "invalid symbol \"\(Character(Unicode.Scalar(byte)))\" found while decoding base64 sequence")
      }
      group = group << 6 | UInt32(digit)
    }
    count += 1
    if count == 4 {
      for index in 0..<3 - padding { out.append(UInt8(truncatingIfNeeded: group >> UInt32(16 - 8 * index))) }
      (group, count) = (0, 0)
    }
  }
  if count != 0 {
    throw SQLError(
      .invalidParameterValue, "invalid base64 end sequence",
      hint: "Input data is missing padding, is truncated, or is otherwise corrupted.")
  }
  return out
}

private func decodeHex(_ text: String) throws(SQLError) -> [UInt8] {
  var out: [UInt8] = []
  var high: UInt8?
  for byte in text.utf8 {
    if byte == 0x20 || byte == 0x09 || byte == 0x0a || byte == 0x0d { continue }
    guard let digit = Character(Unicode.Scalar(byte)).hexDigitValue else {
      throw SQLError(.invalidParameterValue, "invalid hexadecimal digit: \"\(Character(Unicode.Scalar(byte)))\"")
    }
    if let first = high {
      out.append(first << 4 | UInt8(digit))
      high = nil
    } else {
      high = UInt8(digit)
    }
  }
  if high != nil {
    throw SQLError(.invalidParameterValue, "invalid hexadecimal data: odd number of digits")
  }
  return out
}

private func encodeEscape(_ bytes: [UInt8]) -> String {
  var out: [UInt8] = []
  for byte in bytes {
    if byte == 0 || byte >= 0x80 {
      out += [UInt8(ascii: "\\"), 48 + (byte >> 6), 48 + (byte >> 3 & 7), 48 + (byte & 7)]
    } else {
      if byte == UInt8(ascii: "\\") { out.append(byte) }
      out.append(byte)
    }
  }
  return String(decoding: out, as: UTF8.self)
}

private func decodeEscape(_ bytes: [UInt8]) throws(SQLError) -> [UInt8] {
  var (out, index) = ([UInt8](), 0)
  while index < bytes.count {
    guard bytes[index] == UInt8(ascii: "\\") else {
      out.append(bytes[index])
      index += 1
      continue
    }
    if index + 1 < bytes.count, bytes[index + 1] == UInt8(ascii: "\\") {
      out.append(UInt8(ascii: "\\"))
      index += 2
      continue
    }
    let digits = bytes[(index + 1)...].prefix(3).map { Int($0) - 48 }
    guard digits.count == 3, digits.allSatisfy({ (0...7).contains($0) }), digits[0] <= 3 else {
      throw SQLError(.invalidTextRepresentation, "invalid input syntax for type bytea")
    }
    out.append(UInt8(digits[0] * 64 + digits[1] * 8 + digits[2]))
    index += 4
  }
  return out
}

private func overlay(_ bytes: [UInt8], _ new: [UInt8], from start: Int, length: Int) throws(SQLError) -> [UInt8] {
  if start <= 0 { throw .negativeSubstring }
  guard Int32(exactly: start + length) != nil else { throw IntegerWidth.four.outOfRange }
  let head = try substringRange(count: bytes.count, from: 1, length: start - 1)
  return bytes[head] + new + bytes[min(max(start - 1 + length, 0), bytes.count)...]
}

extension FunctionLibrary {
  mutating func defineByteaFunctions() {
    binary("byteacat") {
      (a, b) throws(SQLError) -> Datum in
      let (a, b) = (try a.byteArray(), try b.byteArray())
      guard a.count + b.count <= resultBytesMax else { throw .resultTooLarge }
      return .bytes(a + b)
    }
    unary("byteaoctetlen") { (a) throws(SQLError) -> Datum in
      .int4(Int32(clamping: try a.byteArray().count))
    }
    unary(1810) { (a) throws(SQLError) -> Datum in
      .int4(Int32(clamping: try a.byteArray().count * 8))
    }
    unary("bytea_bit_count") { (a) throws(SQLError) -> Datum in
      .int8(Int64(try a.byteArray().reduce(0) { $0 + $1.nonzeroBitCount }))
    }
    unary("md5_bytea") { (a) throws(SQLError) -> Datum in
      .text(hexadecimal(try DigestAlgorithm.md5(try a.byteArray())))
    }
    for digest in DigestAlgorithm.allCases where digest != .md5 && digest != .sha1 {
      unary(Routine(name: "\(digest)_bytea")) { (a) throws(SQLError) -> Datum in .bytes(try digest(try a.byteArray())) }
    }
    binary("binary_encode") { (a, b) throws(SQLError) -> Datum in
      .text(try ByteEncoding(try b.string()).encode(try a.byteArray()))
    }
    binary("binary_decode") { (a, b) throws(SQLError) -> Datum in
      .bytes(try ByteEncoding(try b.string()).decode(try a.string()))
    }
    general("bytea_substr") { (arguments, _) throws(SQLError) -> Datum in
      let value = try arguments.argument(0).byteArray()
      let range = try substringRange(
        count: value.count, from: try arguments.argument(1).int4(), length: try arguments.argument(2).int4())
      return .bytes(Array(value[range]))
    }
    binary("bytea_substr_no_len") { (a, b) throws(SQLError) -> Datum in
      let value = try a.byteArray()
      return .bytes(Array(value[try substringRange(count: value.count, from: try b.int4(), length: nil)]))
    }
    binary("byteapos") { (a, b) throws(SQLError) -> Datum in
      // Bytes stand in for code points: each is one below U+0100.
      let (text, needle) = (try a.byteArray().map { Unicode.Scalar($0) }, try b.byteArray().map { Unicode.Scalar($0) })
      return .int4(Int32(clamping: Needle(needle).first(in: text).map { $0 + 1 } ?? 0))
    }
    general("byteaoverlay") { (arguments, _) throws(SQLError) -> Datum in
      .bytes(
        try overlay(
          try arguments.argument(0).byteArray(), try arguments.argument(1).byteArray(),
          from: try arguments.argument(2).int4(), length: try arguments.argument(3).int4()))
    }
    general("byteaoverlay_no_len") { (arguments, _) throws(SQLError) -> Datum in
      let new = try arguments.argument(1).byteArray()
      return .bytes(
        try overlay(
          try arguments.argument(0).byteArray(), new, from: try arguments.argument(2).int4(), length: new.count))
    }
    binary("byteaGetByte") { (a, b) throws(SQLError) -> Datum in
      let (value, index) = (try a.byteArray(), try b.int4())
      guard value.indices.contains(index) else { throw outOfRange(index, value.count) }
      return .int4(Int32(value[index]))
    }
    general("byteaSetByte") { (arguments, _) throws(SQLError) -> Datum in
      var value = try arguments.argument(0).byteArray()
      let index = try arguments.argument(1).int4()
      guard value.indices.contains(index) else { throw outOfRange(index, value.count) }
      value[index] = UInt8(truncatingIfNeeded: try arguments.argument(2).int4())
      return .bytes(value)
    }
    defineBitsOfBytes()
    defineBinaryForms()
    defineEncodingFunctions()
  }

  /// Bit 0 is the lowest one of the first byte.
  private mutating func defineBitsOfBytes() {
    binary("byteaGetBit") { (a, b) throws(SQLError) -> Datum in
      let value = try a.byteArray()
      let (index, mask) = try bit(b, of: value)
      return .int4(value[index] & mask == 0 ? 0 : 1)
    }
    general("byteaSetBit") { (arguments, _) throws(SQLError) -> Datum in
      var value = try arguments.argument(0).byteArray()
      let (index, mask) = try bit(try arguments.argument(1), of: value)
      switch try arguments.argument(2).int4() {
      case 0: value[index] &= ~mask
      case 1: value[index] |= mask
      default: throw SQLError(.invalidParameterValue, "new bit must be 0 or 1")
      }
      return .bytes(value)
    }
  }

  /// `int8send` and its kin, for the types whose form is the same in every client encoding. Schemas make identifiers of these bytes.
  private mutating func defineBinaryForms() {
    let names = """
      boolsend byteasend int2send int4send int8send oidsend float4send float8send numeric_send cash_send uuid_send date_send \
      time_send timetz_send timestamp_send timestamptz_send interval_send inet_send cidr_send macaddr_send macaddr8_send bit_send \
      varbit_send tidsend point_send
      """
    for name in names.split(separator: " ") {
      typed(Routine(name: String(name))) { (arguments, types, _) throws(SQLError) -> Datum in
        var bytes: [UInt8] = []
        BinaryFormat.write(try arguments.argument(0), as: types.first ?? .bytea, into: &bytes)
        return .bytes(bytes)
      }
    }
  }
}

private func outOfRange(_ index: Int, _ count: Int) -> SQLError {
  SQLError("2202E", "index \(index) out of valid range, 0..\(count - 1)")
}

private func bit(_ given: Datum, of bytes: [UInt8]) throws(SQLError) -> (index: Int, mask: UInt8) {
  guard case .int8(let number) = given else { throw SQLError(.internalError, "the number of a bit is no bigint") }
  guard (0..<bytes.count * 8).contains(Int(number)) else { throw outOfRange(Int(number), bytes.count * 8) }
  return (Int(number / 8), 1 << UInt8(number % 8))
}
