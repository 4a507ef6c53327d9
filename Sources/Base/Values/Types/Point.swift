/// A value of the type `point`. It is held as it is sent: both coordinates, big-endian.
package struct Point: Sendable {
  package var x: Double
  package var y: Double

  package init(x: Double, y: Double) { (self.x, self.y) = (x, y) }

  package init(held: [UInt8]) {
    x = Double(bitPattern: UInt64(held: Array(held.prefix(8))))
    y = Double(bitPattern: UInt64(held: Array(held.dropFirst(8))))
  }

  package var held: [UInt8] { x.bitPattern.held + y.bitPattern.held }

  /// Reads `(x,y)` or `x,y`.
  /// - Throws: 22P02, or 22003 for a coordinate beyond `double precision`.
  init(parsing text: String) throws(SQLError) {
    var bytes = text.utf8.trimmingSpaces()[...]
    if bytes.first == UInt8(ascii: "("), bytes.last == UInt8(ascii: ")") { bytes = bytes.dropFirst().dropLast() }
    let parts = bytes.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
    guard parts.count == 2 else { throw .invalidSyntax("point", text) }
    func coordinate(_ part: ArraySlice<UInt8>) throws(SQLError) -> Double {
      do throws(SQLError) {
        return try FloatText.parse(String(decoding: part, as: UTF8.self), as: Double.self, typeName: "double precision")
      } catch {
        throw error.state == .numericValueOutOfRange ? error : .invalidSyntax("point", text)
      }
    }
    self.init(x: try coordinate(parts[0]), y: try coordinate(parts[1]))
  }

  func write(settings: FormatSettings, into bytes: inout [UInt8]) {
    for (mark, coordinate) in [(UInt8(ascii: "("), x), (UInt8(ascii: ","), y)] {
      bytes.append(mark)
      TextFormat.write(.float8(coordinate), as: .float8, settings: settings, into: &bytes)
    }
    bytes.append(UInt8(ascii: ")"))
  }
}
