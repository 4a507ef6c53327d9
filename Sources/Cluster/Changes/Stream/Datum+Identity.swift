import Coding
import Values

extension Datum {
  /// Stricter than equality: `1.0` is not `1.00`.
  func isIdentical(to other: Datum) -> Bool {
    switch (self, other) {
    case (.null, .null): return true
    case (.int4(let a), .int4(let b)): return a == b
    case (.int8(let a), .int8(let b)): return a == b
    case (.text(let a), .text(let b)): return a.utf8.elementsEqual(b.utf8)
    default:
      var (own, others) = (ByteWriter(), ByteWriter())
      own.write(self)
      others.write(other)
      return own.bytes == others.bytes
    }
  }
}
