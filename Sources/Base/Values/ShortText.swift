// The texts of numbers, dates and times go into room that was reserved for them. Each append to an array would check its storage anew.

extension TextFormat {
  /// The room that `writeShort` needs.
  package static var shortTextBytesMax: Int { 64 }

  /// Appends the text of a date, a time, a timestamp, or a `numeric` of up to 18 digits.
  /// - Returns: false, with nothing written, for any other value.
  package static func writeShort(_ datum: Datum, settings: FormatSettings, into bytes: inout OutputSpan<UInt8>) -> Bool
  {
    switch datum {
    case .numeric(let value): return value.writeIfSmall(into: &bytes)
    case .date(let value): writeDate(value, settings: settings, into: &bytes)
    case .time(let value): writeTime(value, into: &bytes)
    case .timestamp(let value): writeTimestamp(value, settings: settings, into: &bytes)
    case .timestampTZ(let value): writeInstant(value, settings: settings, into: &bytes)
    default: return false
    }
    return true
  }
}

extension [UInt8] {
  /// - Parameter write: appends at most `TextFormat.shortTextBytesMax` bytes.
  @inline(__always)
  mutating func appendShort(_ write: (inout OutputSpan<UInt8>) -> Void) {
    append(addingCapacity: TextFormat.shortTextBytesMax, initializingWith: write)
  }
}

extension OutputSpan<UInt8> {
  mutating func append(contentsOf bytes: some Sequence<UInt8>) {
    for byte in bytes { append(byte) }
  }

  /// Appends `value / 10^fraction` in decimal, with at least one digit before the point.
  mutating func appendDecimal(_ value: UInt64, fraction: Int) {
    var digitCount = 1
    var rest = value
    while rest >= 10 {
      digitCount += 1
      rest /= 10
    }
    let start = count
    append(repeating: UInt8(ascii: "."), count: Swift.max(digitCount, fraction + 1) + (fraction > 0 ? 1 : 0))
    let point = fraction > 0 ? count - fraction - 1 : -1
    rest = value
    for place in (start..<count).reversed() where place != point {
      self[place] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
      rest /= 10
    }
  }

  /// Appends a number below `10^width` with leading zeros.
  @inline(__always)
  mutating func appendPadded(_ value: Int, width: Int) {
    var unit: UInt = 1
    for _ in 1..<width { unit &*= 10 }
    for _ in 0..<width {
      append(UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: UInt(truncatingIfNeeded: value) / unit % 10))
      unit /= 10
    }
  }
}
