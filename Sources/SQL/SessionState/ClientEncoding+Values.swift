import Encodings
import Expressions
import Values

// Values in the client's encoding.

extension ClientEncoding {
  package func value(binary bytes: ArraySlice<UInt8>, as type: SQLType, settings: FormatSettings) throws(SQLError)
    -> Datum
  {
    guard converts else { return try BinaryFormat.parse(bytes, as: type, settings: settings) }
    let isText = [.text, .json, .jsonb].contains(type.kind.representation) || type.kind.enumeration != nil
    if isText { return try BinaryFormat.parse(decoded(Array(bytes))[...], as: type, settings: settings) }
    let value = try BinaryFormat.parse(bytes, as: type, settings: settings)
    guard try Self.text(of: value, type, settings).allSatisfy({ $0 < 0x80 }) else { throw nestedText }
    return value
  }

  /// - Parameter value: not NULL.
  package func bytes(of value: Datum, as type: SQLType, _ format: DataFormat, settings: FormatSettings) throws(SQLError)
    -> [UInt8]
  {
    let text = try Self.text(of: value, type, settings)
    if format == .text { return try encoded(text) }
    var bytes: [UInt8] = []
    BinaryFormat.write(value, as: type, settings: settings, into: &bytes)
    if text.allSatisfy({ $0 < 0x80 }) || type.kind.isObjectName { return bytes }
    if [.array, .record].contains(type.kind.representation) || type.kind == .hstore { throw nestedText }
    return try encoded(bytes)
  }

  private static func text(of value: Datum, _ type: SQLType, _ settings: FormatSettings) throws(SQLError) -> [UInt8] {
    var text: [UInt8] = []
    var claim = MemoryClaim()
    try TextFormat.write(value, as: type, settings: settings, into: &text, claim: &claim)
    return text
  }

  private var nestedText: SQLError {
    .unsupported("\(name) text inside a binary array or row", hint: "Use the text format, or UTF8.")
  }
}
