internal import Coding

/// All periods of one zone: a list of past changes, then a yearly rule. Times are seconds since 2000-01-01 UTC.
final class ZoneHistory: Sendable {
  /// Ascending.
  private let changes: [Int]
  /// The period before each change, and the one behind the last.
  private let periods: [ZonePeriod]
  /// Holds from the last change on.
  private let rule: POSIXZone?
  /// Seconds east of UTC, of a zone that never had another offset.
  let fixedOffset: Int?

  private init(changes: [Int], periods: [ZonePeriod], rule: POSIXZone?) {
    precondition(periods.count == changes.count + 1, "\(changes.count) changes between \(periods.count) periods")
    (self.changes, self.periods, self.rule) = (changes, periods, rule)
    let offset = periods[0].secondsEast
    fixedOffset = rule?.daylight == nil && periods.allSatisfy { $0.secondsEast == offset } ? offset : nil
  }

  convenience init(_ rule: POSIXZone) { self.init(changes: [], periods: [rule.standard], rule: rule) }

  func period(at time: Int) -> ZonePeriod {
    let index = changeCount(through: time)
    if index == changes.count, let rule { return rule.period(at: time) }
    return periods[index]
  }

  /// The period of this abbreviation that is in force, or was last before, or else comes first.
  func period(abbreviated name: String, near time: Int) -> ZonePeriod? {
    let current = period(at: time)
    if current.abbreviation == name { return current }
    let index = changeCount(through: time)
    return periods[...index].last { $0.abbreviation == name } ?? periods[index...].first { $0.abbreviation == name }
  }

  /// Seconds east of UTC for a reading of the local clock.
  ///
  /// As PostgreSQL chooses: a reading that the clock skips counts by the offset before the change, one that it shows
  /// twice by the offset after it.
  func offset(atLocal local: Int) -> Int {
    let dayBefore = local - 86_400
    let before = period(at: dayBefore).secondsEast
    let index = changeCount(through: dayBefore)
    guard let change = index < changes.count ? changes[index] : rule?.nextChange(after: dayBefore) else {
      return before
    }
    let after = period(at: change).secondsEast
    return local - after >= change ? after : before
  }

  private func changeCount(through time: Int) -> Int {
    changes.partitionPoint { $0 <= time }
  }
}

extension ZoneHistory {
  /// Reads a file of the time zone database (RFC 8536, version 2 or later). Nil for any other file, and for a zone that
  /// counts leap seconds.
  convenience init?(file bytes: [UInt8]) {
    var rest = bytes[...]
    guard let short = FileHeader(&rest) else { return nil }
    // The first block has the same data with times of 32 bits.
    rest = rest.dropFirst(short.blockSize(timeSize: 4))
    guard let header = FileHeader(&rest), header.leapSeconds == 0, header.types > 0,
      rest.count >= header.blockSize(timeSize: 8)
    else { return nil }

    let epoch = Int(DateTime.unixEpochOffsetDays) * 86_400
    let changes = (0..<header.changes).map { _ in rest.popBigEndian(8) &- epoch }
    let typeIndexes = (0..<header.changes).map { _ in rest.popBigEndian(1) }
    let names = rest.dropFirst(6 * header.types).prefix(header.nameBytes)
    let types = (0..<header.types).map { _ in
      let (offset, isDaylight) = (Int32(truncatingIfNeeded: rest.popBigEndian(4)), rest.popBigEndian(1) != 0)
      let name = names.dropFirst(rest.popBigEndian(1)).prefix { $0 != 0 }
      return ZonePeriod(
        secondsEast: Int(offset), isDaylight: isDaylight, abbreviation: String(decoding: name, as: UTF8.self))
    }
    guard typeIndexes.allSatisfy(types.indices.contains) else { return nil }
    let footer = rest.dropFirst(header.nameBytes + header.flags).filter { $0 != UInt8(ascii: "\n") }
    self.init(
      changes: changes, periods: [types[0]] + typeIndexes.map { types[$0] },
      rule: POSIXZone(String(decoding: footer, as: UTF8.self)))
  }

  /// How many items of each kind the block behind it has.
  private struct FileHeader {
    let flags, leapSeconds, changes, types, nameBytes: Int

    init?(_ rest: inout ArraySlice<UInt8>) {
      guard rest.count >= 44, rest.starts(with: "TZif".utf8) else { return nil }
      rest = rest.dropFirst(20)
      let counts = (0..<6).map { _ in rest.popBigEndian(4) }
      (flags, leapSeconds, changes, types, nameBytes) = (
        counts[0] + counts[1], counts[2], counts[3], counts[4], counts[5]
      )
    }

    func blockSize(timeSize: Int) -> Int {
      let entries: Int = changes * (timeSize + 1) + leapSeconds * (timeSize + 4)
      return entries + types * 6 + nameBytes + flags
    }
  }
}

extension ArraySlice<UInt8> {
  fileprivate mutating func popBigEndian(_ size: Int) -> Int {
    defer { self = dropFirst(size) }
    return prefix(size).reduce(0) { $0 &<< 8 | Int($1) }
  }
}
