// In SQL two texts are equal if their bytes are. Swift also takes "é" and "e" with a combining accent for equal, which would
// make one name of two. These declarations shadow the standard library's in every file that imports this module. Generic
// code does not see them: use `TextMap` and `TextSet` in place of a `Dictionary` or a `Set` of users' names.

extension String {
  @inlinable public static func == (a: String, b: String) -> Bool {
    a.utf8.count == b.utf8.count && a.hasBytes(of: b)
  }

  @usableFromInline func hasBytes(of other: String) -> Bool { Datum.orderBytes(self, other) == 0 }

  @inlinable public static func != (a: String, b: String) -> Bool { !(a == b) }

  /// With each occurrence of some bytes replaced, whatever stands beside them.
  package func replacingBytes(_ old: String, with new: String) -> String {
    String(decoding: Array(utf8).replacing(old.utf8, with: new.utf8), as: UTF8.self)
  }
}

extension String? {
  @inlinable public static func == (a: String?, b: String?) -> Bool {
    switch (a, b) {
    case (.some(let a), .some(let b)): a == b
    case (.none, .none): true
    default: false
    }
  }

  @inlinable public static func != (a: String?, b: String?) -> Bool { !(a == b) }
}

extension [String] {
  package static func == (a: [String], b: [String]) -> Bool { a.elementsEqual(b) { $0 == $1 } }
  package static func != (a: [String], b: [String]) -> Bool { !(a == b) }
  package func contains(_ text: String) -> Bool { contains { $0 == text } }
  package func firstIndex(of text: String) -> Int? { firstIndex { $0 == text } }
}
