import Encodings
import Values

// Values in the client's encoding.

extension ClientEncoding {
  /// - Returns: nil for a name that PostgreSQL does not know either.
  package static func supported(_ name: String) throws(SQLError) -> ClientEncoding? {
    guard isUnsupported(name) else { return ClientEncoding(named: name) }
    throw .unsupported("the encoding \"\(name)\"", hint: "Use UTF8.")
  }

  package func decoded(_ bytes: [UInt8]) throws(SQLError) -> [UInt8] {
    guard converts else { return bytes }
    do { return try toUTF8(bytes) } catch { throw SQLError(error) }
  }

  /// A piece of a stream.
  /// - Parameter rest: the beginning of a character, which the piece before has left, and this one leaves.
  package func decoded(_ piece: [UInt8], rest: inout [UInt8]) throws(SQLError) -> [UInt8] {
    guard converts else { return piece }
    do {
      let outcome = try beginningToUTF8(rest + piece)
      rest = outcome.rest
      return outcome.converted
    } catch { throw SQLError(error) }
  }

  package func encoded(_ bytes: [UInt8]) throws(SQLError) -> [UInt8] {
    guard converts else { return bytes }
    do { return try fromUTF8(bytes) } catch { throw SQLError(error) }
  }

  package func text(_ bytes: ArraySlice<UInt8>) throws(SQLError) -> String {
    try TextFormat.utf8Text(converts ? decoded(Array(bytes))[...] : bytes)
  }

  package func value(binary bytes: ArraySlice<UInt8>, as type: SQLType, settings: FormatSettings) throws(SQLError)
    -> Datum
  {
    guard converts else { return try BinaryFormat.parse(bytes, as: type, settings: settings) }
    let isText = [.text, .json, .jsonb].contains(type.kind.representation) || type.kind.enumeration != nil
    if isText { return try BinaryFormat.parse(decoded(Array(bytes))[...], as: type, settings: settings) }
    let value = try BinaryFormat.parse(bytes, as: type, settings: settings)
    guard Self.text(of: value, type, settings).allSatisfy({ $0 < 0x80 }) else { throw nestedText }
    return value
  }

  /// - Parameter value: not NULL.
  package func bytes(of value: Datum, as type: SQLType, _ format: DataFormat, settings: FormatSettings) throws(SQLError)
    -> [UInt8]
  {
    let text = Self.text(of: value, type, settings)
    if format == .text { return try encoded(text) }
    var bytes: [UInt8] = []
    BinaryFormat.write(value, as: type, settings: settings, into: &bytes)
    if text.allSatisfy({ $0 < 0x80 }) || type.kind.isObjectName { return bytes }
    if [.array, .record].contains(type.kind.representation) || type.kind == .hstore { throw nestedText }
    return try encoded(bytes)
  }

  private static func text(of value: Datum, _ type: SQLType, _ settings: FormatSettings) -> [UInt8] {
    var text: [UInt8] = []
    TextFormat.write(value, as: type, settings: settings, into: &text)
    return text
  }

  private var nestedText: SQLError {
    .unsupported("\(name) text inside a binary array or row", hint: "Use the text format, or UTF8.")
  }
}

extension SQLError {
  fileprivate init(_ failure: ClientEncoding.Untranslatable) {
    let bytes = failure.bytes.map { "0x" + String($0, radix: 16) }.joined(separator: " ")
    if failure.isInvalid {
      self.init(.characterNotInRepertoire, "invalid byte sequence for encoding \"\(failure.source.name)\": \(bytes)")
      return
    }
    self.init(
      .untranslatableCharacter,
      "character with byte sequence \(bytes) in encoding \"\(failure.source.name)\" has no equivalent in encoding "
        + "\"\(failure.target.name)\"")
  }
}
