import Expressions
import Values

extension FunctionLibrary {
  mutating func defineIdentifierFunctions() {
    binary("parse_ident") { (text, isStrict) throws(SQLError) in
      .array(
        ArrayValue(try names(in: try text.string(), isStrict: try isStrict.boolean()).map { .text($0) }, of: .text))
    }
    define("aclexplode", .rows { (values, _, context) throws(SQLError) in try grants(in: values.argument(0), context) })
    unary("unistr") { (text) throws(SQLError) in .text(try unescaped(try text.string())) }
  }
}

/// The parts of a qualified name.
/// - Parameter isStrict: whether other text behind the name is an error.
private func names(in text: String, isStrict: Bool) throws(SQLError) -> [String] {
  let invalid = SQLError(.invalidParameterValue, "string is not a valid identifier: \"\(text)\"")
  let quote = UInt8(ascii: "\"")
  func isLetter(_ byte: UInt8) -> Bool { byte >= 0x80 || byte == 0x5f || (0x61...0x7a).contains(byte | 0x20) }
  func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || (9...13).contains(byte) }
  var (rest, names): (ArraySlice<UInt8>, [String]) = (Array(text.utf8)[...], [])
  repeat {
    rest = rest.dropFirst(names.isEmpty ? 0 : 1).drop(while: isSpace)
    let start = rest
    if rest.first == quote {
      while rest.first == quote {
        guard let end = rest.dropFirst().firstIndex(of: quote) else { throw invalid }
        rest = rest[(end + 1)...]
      }
      names.append(SQLText.unquoted(start[..<rest.startIndex]))
    } else {
      guard rest.first.map(isLetter) == true else { throw invalid }
      rest = rest.drop { isLetter($0) || $0 == 0x24 || (0x30...0x39).contains($0) }
      names.append(String(decoding: start[..<rest.startIndex], as: UTF8.self).asciiLowercased)
    }
    guard names.last?.isEmpty == false else { throw invalid }
    rest = rest.drop(while: isSpace)
  } while rest.first == UInt8(ascii: ".")
  guard rest.isEmpty || !isStrict else { throw invalid }
  return names
}

/// A text with characters in the place of `\XXXX`, `\+XXXXXX`, `\uXXXX` and `\UXXXXXXXX`.
private func unescaped(_ text: String) throws(SQLError) -> String {
  var (rest, units): (ArraySlice<UInt16>, [UInt16]) = (Array(text.utf16)[...], [])
  while let unit = rest.popFirst() {
    if unit != 0x5c || rest.first == 0x5c {
      if unit == 0x5c { rest.removeFirst() }
      units.append(unit)
      continue
    }
    let marked: Int? = rest.first == 0x75 ? 4 : rest.first == 0x2b ? 6 : rest.first == 0x55 ? 8 : nil
    if marked != nil { rest.removeFirst() }
    let count = marked ?? 4
    let digits = String(decoding: rest.prefix(count), as: UTF16.self)
    guard digits.utf8.count == count, digits.allSatisfy(\.isHexDigit), let code = UInt32(digits, radix: 16) else {
      throw SQLError(.syntaxError, "invalid Unicode escape")
    }
    guard (1...0x10ffff).contains(code) else {
      throw SQLError(.invalidParameterValue, "invalid Unicode code point: \(digits.uppercased())")
    }
    units += Unicode.Scalar(code).map { Array(String($0).utf16) } ?? [UInt16(truncatingIfNeeded: code)]
    rest = rest.dropFirst(count)
  }
  let result = String(decoding: units, as: UTF16.self)
  guard result.utf16.elementsEqual(units) else { throw SQLError(.syntaxError, "invalid Unicode surrogate pair") }
  return result
}

/// A row for each privilege of items such as `ann=r*w/bob`.
private func grants(in list: Datum, _ context: EvaluationContext) throws(SQLError) -> FunctionRows {
  let letters = Array("arwdDxtXUCTc".utf8)
  let words = "INSERT SELECT UPDATE DELETE TRUNCATE REFERENCES TRIGGER EXECUTE USAGE CREATE TEMPORARY CONNECT"
  func role(_ name: ArraySlice<UInt8>) throws(SQLError) -> Datum {
    let text = String(decoding: name, as: UTF8.self)
    let quoted = name.first == UInt8(ascii: "\"") ? text : SQLText.quotedIdentifier(text)
    return .oid(name.isEmpty ? 0 : try context.settings.names?.objectID(of: quoted, as: .regrole) ?? 0)
  }
  var rows: [Row] = []
  for item in try list.array().elements {
    if item.isNull { throw SQLError("22004", "ACL arrays must not contain null values") }
    let bytes = Array(try item.string().utf8)
    var isQuoted = false
    let marks = bytes.indices.filter { place in
      if bytes[place] == UInt8(ascii: "\"") { isQuoted.toggle() }
      return !isQuoted && "=/".utf8.contains(bytes[place])
    }
    guard marks.count == 2 else { throw SQLError(.invalidTextRepresentation, "invalid access privilege") }
    let (grantee, grantor) = (try role(bytes[..<marks[0]]), try role(bytes[(marks[1] + 1)...]))
    for (letter, word) in zip(letters, words.split(separator: " ")) {
      guard let place = bytes[marks[0]..<marks[1]].firstIndex(of: letter) else { continue }
      rows.append([grantor, grantee, .text(String(word)), .bool(bytes[place + 1] == UInt8(ascii: "*"))])
    }
  }
  return FunctionRows(rows)
}
