/// A `time with time zone`: a reading of the clock and how far that clock is from UTC.
///
/// Values are held as bytes whose order is PostgreSQL's: by the time in UTC, and zones further east first.
package struct ZonedTime: Hashable, Sendable {
  /// Microseconds since midnight, 0…86,400,000,000.
  package var time: Int64
  package var secondsEast: Int32

  /// Offsets are smaller than 16 hours.
  package static let secondsEastLimit = 16 * 3600

  package init(time: Int64, secondsEast: Int32) {
    self.time = time
    self.secondsEast = secondsEast
  }

  private var offset: Int64 { Int64(secondsEast) * DateTime.microsecondsPerSecond }

  /// The bytes that a datum holds: 12 of them.
  package var held: [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(12)
    bytes.appendBigEndian(UInt64(bitPattern: time - offset) ^ 1 << 63)
    bytes.appendBigEndian(UInt32(bitPattern: -secondsEast) ^ 1 << 31)
    return bytes
  }

  /// Nil for bytes that `held` never makes.
  package init?(held bytes: [UInt8]) {
    guard bytes.count == 12 else { return nil }
    let utc = Int64(bitPattern: bytes.prefix(8).reduce(0 as UInt64) { $0 << 8 | UInt64($1) } ^ 1 << 63)
    let secondsWest = Int32(bitPattern: bytes.suffix(4).reduce(0 as UInt32) { $0 << 8 | UInt32($1) } ^ 1 << 31)
    guard abs(Int64(secondsWest)) < Self.secondsEastLimit, abs(utc) < 3 * DateTime.microsecondsPerDay else {
      return nil
    }
    self.init(time: 0, secondsEast: -secondsWest)
    time = utc + offset
    guard (0...DateTime.microsecondsPerDay).contains(time) else { return nil }
  }

  /// What the clock of another zone shows at the same moment.
  package func moved(toSecondsEast seconds: Int) -> ZonedTime {
    let shifted = time + (Int64(seconds) * DateTime.microsecondsPerSecond - offset)
    return ZonedTime(
      time: DateTime.floorModulo(shifted, DateTime.microsecondsPerDay), secondsEast: Int32(truncatingIfNeeded: seconds))
  }

  /// That of an instant, on the clock of a zone.
  /// - Throws: 22008 beyond the range of timestamps.
  package static func at(_ instant: Int64, in zone: TimeZoneRule) throws(SQLError) -> ZonedTime {
    let local = try DateTime.local(fromInstant: instant, zone: zone)
    return ZonedTime(
      time: DateTime.time(fromTimestamp: local), secondsEast: Int32(truncatingIfNeeded: zone.offset(atUTC: instant)))
  }

  func write(into bytes: inout [UInt8]) {
    bytes.appendShort { text in
      TextFormat.writeTime(time, into: &text)
      TextFormat.writeZoneOffset(Int(secondsEast), into: &text)
    }
  }
}
