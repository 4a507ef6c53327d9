import Glibc

/// Reads the text of a vector. Blanks may stand between its parts, and numbers are those of C, as in pgvector.
struct VectorScanner {
  private let text: String
  private let kind: TypeKind
  /// The text, and a zero behind it.
  private let bytes: ContiguousArray<CChar>
  private var place = 0

  init(_ text: String, as kind: TypeKind) { (self.text, self.kind, bytes) = (text, kind, text.utf8CString) }

  /// Behind a call of `take`, or of `integer`.
  var isAtEnd: Bool { place == bytes.count - 1 }

  mutating func take(_ mark: Unicode.Scalar) -> Bool {
    skipBlanks()
    guard UInt8(truncatingIfNeeded: bytes[place]) == UInt8(ascii: mark) else { return false }
    place += 1
    skipBlanks()
    return true
  }

  /// One beyond 32 bits gives the nearest that is not.
  mutating func integer() -> Int? {
    defer { skipBlanks() }
    return number { strtol($0, $1, 10) }.map { Int(Int32(clamping: $0)) }
  }

  mutating func element() throws(SQLError) -> Float {
    let start = place
    errno = 0
    guard let value = number({ strtof($0, $1) }) else { throw malformed() }
    let isOutOfRange =
      errno == ERANGE && (value.isInfinite || value == 0 && kind == .sparsevec)
      || kind == .halfvec && value.isFinite && value.magnitude >= FloatVector.halfLimit
    if isOutOfRange {
      let written = bytes[start..<place].map { UInt8(truncatingIfNeeded: $0) }
      throw VectorRules(kind).outOfRange(String(decoding: written, as: UTF8.self))
    }
    try VectorRules(kind).require(element: value)
    return value
  }

  func malformed(_ detail: String? = nil) -> SQLError {
    var error = SQLError.invalidSyntax(VectorRules(kind).name, text)
    error.detail = detail
    return error
  }

  private mutating func number<T>(
    _ read: (UnsafePointer<CChar>, UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> T
  ) -> T? {
    let found = bytes.withUnsafeBufferPointer { [place] bytes -> (value: T, length: Int)? in
      guard let start = bytes.baseAddress.map({ $0 + place }) else { return nil }
      var end: UnsafeMutablePointer<CChar>?
      let value = read(start, &end)
      return end.map { (value, UnsafePointer($0) - start) }
    }
    guard let found, found.length > 0 else { return nil }
    place += found.length
    return found.value
  }

  private mutating func skipBlanks() {
    while UInt8(truncatingIfNeeded: bytes[place]).isASCIISpace { place += 1 }
  }
}
