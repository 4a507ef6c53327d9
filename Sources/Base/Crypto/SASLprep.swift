import Foundation

/// The normal form of a password (RFC 4013). Like libpq, it leaves a password as it is where the RFC prohibits it.
enum SASLprep {
  static func prepare(_ password: String) -> [UInt8] {
    let raw = Array(password.utf8)
    if raw.allSatisfy({ $0 < 0x80 }) { return raw }
    var mapped = String.UnicodeScalarView()
    for scalar in password.unicodeScalars {
      if has(spaces, scalar) { mapped.append(" ") } else if !has(ignored, scalar) { mapped.append(scalar) }
    }
    // libpq checks the characters before it normalizes them.
    guard !mapped.isEmpty, !mapped.contains(where: isProhibited), hasOneDirection(mapped) else { return raw }
    return Array(String(mapped).decomposedStringWithCompatibilityMapping.precomposedStringWithCanonicalMapping.utf8)
  }

  private static let spaces: [ClosedRange<UInt32>] = [
    0xA0...0xA0, 0x1680...0x1680, 0x2000...0x200B, 0x202F...0x202F, 0x205F...0x205F, 0x3000...0x3000,
  ]
  private static let ignored: [ClosedRange<UInt32>] = [
    0xAD...0xAD, 0x34F...0x34F, 0x1806...0x1806, 0x180B...0x180D, 0x200C...0x200D, 0x2060...0x2060, 0xFE00...0xFE0F,
    0xFEFF...0xFEFF,
  ]
  private static let prohibited: [ClosedRange<UInt32>] = [0x340...0x341, 0x2FF0...0x2FFB, 0xFFFC...0xFFFD]
  private static let rightToLeft: [ClosedRange<UInt32>] = [0x5BE...0x7B1, 0xFB1D...0xFDFC, 0xFE70...0xFEFC]

  private static func has(_ ranges: [ClosedRange<UInt32>], _ scalar: Unicode.Scalar) -> Bool {
    ranges.contains { $0.contains(scalar.value) }
  }

  private static func isProhibited(_ scalar: Unicode.Scalar) -> Bool {
    guard let age = scalar.properties.age, (age.major, age.minor) <= (3, 2) else { return true }
    let categories: [Unicode.GeneralCategory] = [
      .control, .format, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator,
    ]
    return categories.contains(scalar.properties.generalCategory) || has(prohibited, scalar)
  }

  /// Text that runs from right to left must begin and end so, and have no letter of the other direction.
  private static func hasOneDirection(_ text: String.UnicodeScalarView) -> Bool {
    func isRightToLeft(_ scalar: Unicode.Scalar) -> Bool {
      has(rightToLeft, scalar) && ![.nonspacingMark, .decimalNumber].contains(scalar.properties.generalCategory)
    }
    guard text.contains(where: isRightToLeft), let first = text.first, let last = text.last else { return true }
    return isRightToLeft(first) && isRightToLeft(last)
      && !text.contains { $0.properties.isAlphabetic && !has(rightToLeft, $0) }
  }
}
