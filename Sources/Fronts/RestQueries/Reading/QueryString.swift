/// Reads the parts of an address.
package enum QueryString {
  package struct Parameter: Sendable {
    package var name: ArraySlice<UInt8>
    package var value: ArraySlice<UInt8>
  }

  package static func parameters(in query: ArraySlice<UInt8>) throws(RestError) -> [Parameter] {
    var all: [Parameter] = []
    for pair in query.split(separator: UInt8(ascii: "&")) {
      let equals = pair.firstIndex(of: UInt8(ascii: "=")) ?? pair.endIndex
      all.append(
        Parameter(
          name: try decoded(pair[..<equals], plusIsBlank: true),
          value: try decoded(pair[equals...].dropFirst(), plusIsBlank: true)))
    }
    return all
  }

  /// - Returns: UTF-8 without a NUL.
  package static func decoded(_ text: ArraySlice<UInt8>, plusIsBlank: Bool = false) throws(RestError)
    -> ArraySlice<UInt8>
  {
    guard text.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") || $0 >= 0x80 || $0 == 0 }) else {
      return text
    }
    var bytes: [UInt8] = []
    bytes.reserveCapacity(text.count)
    var rest = text
    while let byte = rest.popFirst() {
      // As in a browser, a % without two digits behind it stands for itself.
      guard byte == UInt8(ascii: "%"), let high = rest.first.flatMap(digit),
        let low = rest.dropFirst().first.flatMap(digit)
      else {
        bytes.append(plusIsBlank && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
        continue
      }
      bytes.append(UInt8(high << 4 | low))
      rest = rest.dropFirst(2)
    }
    guard !bytes.contains(0), String(validating: bytes, as: UTF8.self) != nil else {
      throw RestError(400, "PGRST100", "the address is not UTF-8, or has a NUL")
    }
    return bytes[...]
  }

  private static func digit(_ byte: UInt8) -> Int? { Character(Unicode.Scalar(byte)).hexDigitValue }
}
