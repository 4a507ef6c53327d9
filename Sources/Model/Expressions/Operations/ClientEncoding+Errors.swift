import Encodings
import Values

extension ClientEncoding {
  /// - Returns: nil for a name that PostgreSQL does not know either.
  package static func supported(_ name: String) throws(SQLError) -> ClientEncoding? {
    guard isUnsupported(name) else { return ClientEncoding(named: name) }
    throw SQLError(.featureNotSupported, "the encoding \"\(name)\" is not supported", hint: "Use UTF8.")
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
