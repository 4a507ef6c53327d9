/// A value of `ltree`: labels with dots between them. A dot is less than every byte of a label, so the order of the texts is that of
/// the paths.
package struct LabelPath: Sendable {
  package typealias Label = ArraySlice<UInt8>

  package let labels: [Label]

  static let countMax = 65_535

  /// - Throws: 54000 for too many labels.
  package init(_ labels: [Label]) throws(SQLError) {
    guard labels.count <= Self.countMax else {
      throw SQLError(
        .programLimitExceeded, "number of ltree labels (\(labels.count)) exceeds the maximum allowed (\(Self.countMax))"
      )
    }
    self.labels = labels
  }

  package init(held: [UInt8]) { labels = held.split(separator: UInt8(ascii: ".")) }

  package var held: [UInt8] { Array(labels.joined(separator: [UInt8(ascii: ".")])) }

  package static func parse(_ text: String) throws(SQLError) -> LabelPath {
    var reader = LabelReader(text, typeName: "ltree")
    var labels: [Label] = []
    while !reader.cursor.isAtEnd {
      guard labels.isEmpty || reader.cursor.take(".") else { throw reader.malformed }
      labels.append(try reader.takeLabel())
    }
    return try LabelPath(labels)
  }
}

/// A label in a pattern, with what stands behind it.
struct LabelTest: Sendable {
  var label: LabelPath.Label
  /// `%`: each of its words, which underscores separate, is one of the other label's.
  var goesByWords = false
  /// `@`.
  var ignoresCase = false
  /// `*`.
  var isPrefix = false

  var text: String {
    String(decoding: label, as: UTF8.self) + (goesByWords ? "%" : "") + (ignoresCase ? "@" : "") + (isPrefix ? "*" : "")
  }

  func matches(_ other: LabelPath.Label) -> Bool {
    func words(_ label: LabelPath.Label) -> [LabelPath.Label] {
      let label = ignoresCase ? ArraySlice(String(decoding: label, as: UTF8.self).caseFolded.utf8) : label
      return goesByWords ? label.split(separator: UInt8(ascii: "_")) : [label]
    }
    let found = words(other)
    return words(label).allSatisfy { word in found.contains { isPrefix ? $0.starts(with: word) : $0 == word } }
  }
}

/// Reads the parts that paths and both kinds of patterns share.
struct LabelReader {
  var cursor: TextCursor
  private let text: String
  private let typeName: String

  init(_ text: String, typeName: String) {
    cursor = TextCursor(text)
    self.text = text
    self.typeName = typeName
  }

  var malformed: SQLError {
    if cursor.isAtEnd { return SQLError(.syntaxError, "\(typeName) syntax error", detail: "Unexpected end of input.") }
    let read = text.utf8.dropLast(cursor.rest.count).count { !UTF8.isContinuation($0) }
    return SQLError(.syntaxError, "\(typeName) syntax error at character \(read + 1)")
  }

  /// Letters, digits and underscores.
  mutating func takeLabel() throws(SQLError) -> LabelPath.Label {
    let start = cursor
    let label = cursor.take { $0.isASCIIDigit || $0.isASCIILetter || $0 == UInt8(ascii: "_") || $0 >= 0x80 }
    let characters = String(decoding: label, as: UTF8.self).unicodeScalars
    guard !label.isEmpty, characters.allSatisfy({ $0.isASCII || $0.properties.isAlphabetic }) else {
      cursor = start
      throw malformed
    }
    guard characters.count <= 255 else { throw SQLError(SQLState(code: "42622"), "label string is too long") }
    return label
  }

  mutating func takeTest() throws(SQLError) -> LabelTest {
    var test = LabelTest(label: try takeLabel())
    let marks = cursor.take { "%@*".utf8.contains($0) }
    test.goesByWords = marks.contains(UInt8(ascii: "%"))
    test.ignoresCase = marks.contains(UInt8(ascii: "@"))
    test.isPrefix = marks.contains(UInt8(ascii: "*"))
    return test
  }
}
