import Glibc
import Values

/// A LIKE pattern, read once (PostgreSQL manual, 9.7.1): `%` is any text, `_` any code point, `\` quotes.
package struct LikePattern: Sendable {
  private enum Shape: Sendable {
    case exact([UInt8])
    /// The texts around and between its `%`, where it has no `_`.
    case pieces(first: [UInt8], inner: [[UInt8]], last: [UInt8])
    case general([Element])
  }

  private enum Element: Sendable {
    case byte(UInt8)
    case anyOne
    case anyText
  }

  private let shape: Shape
  /// Whether `_` is a byte (bytea) and not a code point.
  private let isBinary: Bool
  /// Such a pattern matches nothing. As in PostgreSQL, it is an error for a text that reaches the escape character.
  private var endsInEscape = false

  package init(_ pattern: [UInt8], isBinary: Bool = false) {
    self.isBinary = isBinary
    if let simple = Self.simpleShape(of: pattern) {
      shape = simple
      return
    }
    var elements: [Element] = []
    elements.reserveCapacity(pattern.count)
    var index = 0
    while index < pattern.count {
      switch pattern[index] {
      case UInt8(ascii: "\\"):
        index += 1
        guard index < pattern.count else {
          endsInEscape = true
          elements += [.anyOne, .anyText]
          break
        }
        elements.append(.byte(pattern[index]))
      case UInt8(ascii: "%"):
        if case .anyText? = elements.last {} else { elements.append(.anyText) }
      case UInt8(ascii: "_"): elements.append(.anyOne)
      case let byte: elements.append(.byte(byte))
      }
      index += 1
    }
    shape = .general(elements)
  }

  /// Nil where it has a `_`, ends in the escape character, or has an inner piece so long that the search for it may take long.
  private static func simpleShape(of pattern: [UInt8]) -> Shape? {
    var first: [UInt8]?
    var inner: [[UInt8]] = []
    var piece: [UInt8] = []
    piece.reserveCapacity(pattern.count)
    var rest = pattern.makeIterator()
    while let byte = rest.next() {
      switch byte {
      case UInt8(ascii: "_"): return nil
      case UInt8(ascii: "\\"):
        guard let quoted = rest.next() else { return nil }
        piece.append(quoted)
      case UInt8(ascii: "%") where first == nil: first = exchange(&piece, with: [])
      case UInt8(ascii: "%"):
        guard piece.count <= 32 else { return nil }
        if !piece.isEmpty { inner.append(exchange(&piece, with: [])) }
      default: piece.append(byte)
      }
    }
    guard let first else { return .exact(piece) }
    return .pieces(first: first, inner: inner, last: piece)
  }

  /// - Throws: 54000 where it would take too long, 22025 for an escape character at the end.
  package func matches(_ text: String) throws(SQLError) -> Bool {
    let answer =
      text.utf8.withContiguousStorageIfAvailable { matches($0) }
      ?? Array(text.utf8).withUnsafeBufferPointer { matches($0) }
    return try decided(answer)
  }

  package func matches(_ bytes: [UInt8]) throws(SQLError) -> Bool {
    try decided(bytes.withUnsafeBufferPointer { matches($0) })
  }

  func matches(utf8 text: UnsafeBufferPointer<UInt8>) throws(SQLError) -> Bool { try decided(matches(text)) }

  private func decided(_ answer: Bool?) throws(SQLError) -> Bool {
    guard let answer else {
      throw SQLError(.programLimitExceeded, "LIKE pattern takes too long to match", hint: "Use a shorter pattern.")
    }
    if answer, endsInEscape { throw SQLError("22025", "LIKE pattern must not end with escape character") }
    return answer
  }

  /// Nil where it takes too long.
  private func matches(_ text: UnsafeBufferPointer<UInt8>) -> Bool? {
    switch shape {
    case .exact(let bytes): text.count == bytes.count && begins(text, with: bytes)
    case .pieces(let first, let inner, let last): matches(text, first, inner, last)
    case .general(let elements): matches(text, elements)
    }
  }

  private func matches(_ text: UnsafeBufferPointer<UInt8>, _ first: [UInt8], _ inner: [[UInt8]], _ last: [UInt8])
    -> Bool
  {
    let end = text.count - last.count
    guard first.count <= end, begins(text, with: first), begins(UnsafeBufferPointer(rebasing: text[end...]), with: last)
    else { return false }
    var rest = UnsafeBufferPointer(rebasing: text[first.count..<end])
    for piece in inner {
      while true {
        guard rest.count >= piece.count, let start = rest.baseAddress,
          let found = memchr(start, Int32(piece[0]), rest.count - piece.count + 1)
        else { return false }
        rest = UnsafeBufferPointer(rebasing: rest[(UnsafeRawPointer(found) - UnsafeRawPointer(start))...])
        if rest[piece.count - 1] == piece[piece.count - 1], begins(rest, with: piece) { break }
        rest = UnsafeBufferPointer(rebasing: rest[1...])
      }
      rest = UnsafeBufferPointer(rebasing: rest[piece.count...])
    }
    return true
  }

  private func begins(_ text: UnsafeBufferPointer<UInt8>, with bytes: [UInt8]) -> Bool {
    guard !bytes.isEmpty, text.count >= bytes.count, let start = text.baseAddress else { return bytes.isEmpty }
    return bytes.withUnsafeBufferPointer { bytes in
      guard let wanted = bytes.baseAddress else { return true }
      return memcmp(start, wanted, bytes.count) == 0
    }
  }

  /// Steps that a match may take beyond a few for each byte of the text; some tenths of a second.
  private static let stepsMax = 50_000_000

  /// Goes back only to the last `%`: the earlier ones have found their shortest text already. So the cost is bounded
  /// by the product of the lengths, which may still be too much.
  private func matches(_ text: UnsafeBufferPointer<UInt8>, _ elements: [Element]) -> Bool? {
    var (position, element) = (0, 0)
    var retry: (position: Int, element: Int)?
    var stepsLeft = Self.stepsMax + 4 * text.count
    while true {
      stepsLeft -= 1
      guard stepsLeft > 0 else { return nil }
      if element < elements.count {
        switch elements[element] {
        case .anyText:
          element += 1
          retry = (position, element)
          continue
        case .anyOne where position < text.count:
          position += width(at: position, text)
          element += 1
          continue
        case .byte(let byte) where position < text.count && text[position] == byte:
          position += 1
          element += 1
          continue
        default: break
        }
      } else if position == text.count {
        return true
      }
      guard let last = retry, last.position < text.count else { return false }
      position = last.position + width(at: last.position, text)
      element = last.element
      retry = (position, element)
    }
  }

  /// Bytes of the code point that begins here.
  private func width(at position: Int, _ text: UnsafeBufferPointer<UInt8>) -> Int {
    if isBinary { return 1 }
    let width = text[position] < 0x80 ? 1 : text[position] < 0xe0 ? 2 : text[position] < 0xf0 ? 3 : 4
    return min(width, text.count - position)
  }
}
