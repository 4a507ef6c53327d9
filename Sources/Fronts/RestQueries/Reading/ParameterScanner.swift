/// Reads the words of one parameter from left to right.
struct ParameterScanner {
  private let whole: ArraySlice<UInt8>
  private(set) var rest: ArraySlice<UInt8>
  /// What errors call the text.
  private let subject: StaticString

  init(_ text: ArraySlice<UInt8>, of subject: StaticString) {
    whole = text
    rest = text
    self.subject = subject
  }

  var isAtEnd: Bool { rest.isEmpty }

  func sees(_ word: StaticString) -> Bool { word.withUTF8Buffer { rest.starts(with: $0) } }

  mutating func take(_ word: StaticString) -> Bool {
    guard sees(word) else { return false }
    rest = rest.dropFirst(word.utf8CodeUnitCount)
    return true
  }

  mutating func expect(_ word: StaticString) throws(RestError) {
    guard take(word) else { throw failure(expecting: "\"\(word)\"") }
  }

  func expectEnd() throws(RestError) {
    guard isAtEnd else { throw failure(expecting: "the end") }
  }

  mutating func take(while isWanted: (UInt8) -> Bool) -> ArraySlice<UInt8> {
    let taken = rest.prefix(while: isWanted)
    rest = rest.dropFirst(taken.count)
    return taken
  }

  mutating func take(upTo stops: StaticString) -> ArraySlice<UInt8> {
    stops.withUTF8Buffer { stops in take { !stops.contains($0) } }
  }

  mutating func skipBlanks() { _ = take(while: \.isBlank) }

  /// A text in double quotes, in which a backslash escapes any byte. Takes nothing where there is none.
  mutating func quoted() -> ArraySlice<UInt8>? {
    guard sees("\"") else { return nil }
    var text: [UInt8] = []
    var left = rest.dropFirst()
    while let byte = left.popFirst() {
      guard byte != UInt8(ascii: "\"") else {
        rest = left
        return text[...]
      }
      text.append(byte == UInt8(ascii: "\\") ? left.popFirst() ?? byte : byte)
    }
    return nil
  }

  mutating func name() throws(RestError) -> String {
    skipBlanks()
    if let text = quoted() {
      skipBlanks()
      return String(decoding: text, as: UTF8.self)
    }
    let start = rest
    repeat { _ = take(while: Self.isOfName) } while !sees("->") && take("-")
    var text = start[..<rest.startIndex]
    while text.last == UInt8(ascii: " ") { text.removeLast() }
    guard !text.isEmpty else { throw failure(expecting: "a name") }
    return String(decoding: text, as: UTF8.self)
  }

  private static func isOfName(_ byte: UInt8) -> Bool {
    switch Unicode.Scalar(byte) {
    case "a"..."z", "A"..."Z", "0"..."9", "_", " ", "$": true
    default: byte >= 0x80
    }
  }

  private static let stepsMax = 32

  /// The steps into JSON behind a name.
  mutating func field(named name: String) throws(RestError) -> SelectedField {
    var field = SelectedField(name: name)
    while take("->") {
      guard field.path.count < Self.stepsMax else {
        throw .limit("a path into JSON has more than \(Self.stepsMax) steps")
      }
      let yieldsText = take(">")
      if let text = quoted() {
        field.path.append(
          SelectedField.Step(yieldsText: yieldsText, key: String(decoding: text, as: UTF8.self), isIndex: false))
        continue
      }
      let start = rest
      repeat { _ = take(upTo: "(-:.,>)=") } while !sees("->") && take("-")
      let key = String(decoding: start[..<rest.startIndex].withoutBlanks, as: UTF8.self)
      guard !key.isEmpty else { throw failure(expecting: "a key or an index") }
      field.path.append(
        SelectedField.Step(yieldsText: yieldsText, key: key, isIndex: Int32(key) != nil && key.first != "+"))
    }
    return field
  }

  mutating func field() throws(RestError) -> SelectedField { try field(named: try name()) }

  /// Elements with commas between them.
  mutating func list<Element>(_ element: (inout ParameterScanner) throws(RestError) -> Element) throws(RestError)
    -> [Element]
  {
    var all: [Element] = []
    repeat {
      guard all.count < RestRequest.partsMax else { throw .limit("a list has more than \(RestRequest.partsMax) parts") }
      all.append(try element(&self))
      skipBlanks()
    } while take(",")
    return all
  }

  func failure(expecting wanted: String) -> RestError {
    let found = isAtEnd ? "the end" : "\"\(String(decoding: rest.prefix(20), as: UTF8.self))\""
    return RestError(
      400, "PGRST100", "failed to parse \(subject) (\(String(decoding: whole.prefix(200), as: UTF8.self)))",
      details: "Expected \(wanted) at byte \(rest.startIndex - whole.startIndex + 1), and found \(found).")
  }
}

extension UInt8 {
  fileprivate var isBlank: Bool { self == UInt8(ascii: " ") || (9...13).contains(self) }
}

extension ArraySlice<UInt8> {
  /// Without the blanks at both ends.
  var withoutBlanks: ArraySlice<UInt8> {
    var text = drop(while: \.isBlank)
    while text.last?.isBlank == true { text.removeLast() }
    return text
  }
}
