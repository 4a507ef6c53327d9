/// What a code point is to the parsers of text search.
package enum CharacterClass {
  case asciiLetter, letter, digit, mark, other

  package static func of(_ scalar: Unicode.Scalar) -> CharacterClass {
    if scalar.isASCII {
      return (scalar.value | 0x20) &- 0x61 < 26 ? .asciiLetter : scalar.value &- 0x30 < 10 ? .digit : .other
    }
    if scalar.properties.isAlphabetic { return .letter }
    return switch scalar.properties.generalCategory {
    case .decimalNumber: .letter
    case .nonspacingMark, .spacingMark, .enclosingMark: .mark
    default: .other
    }
  }
}

// Case is mapped one code point to one, as the C library does it.

package func foldDown(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
  if scalar.isASCII { return ("A"..."Z").contains(scalar) ? Unicode.Scalar(UInt8(scalar.value) + 32) : scalar }
  // Only the dotted capital I has a longer mapping: an i and a dot.
  return scalar.properties.lowercaseMapping.unicodeScalars.first ?? scalar
}

package func foldUp(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
  if scalar.isASCII { return ("a"..."z").contains(scalar) ? Unicode.Scalar(UInt8(scalar.value) - 32) : scalar }
  let mapped = scalar.properties.uppercaseMapping.unicodeScalars
  return mapped.count == 1 ? mapped.first ?? scalar : scalar
}
