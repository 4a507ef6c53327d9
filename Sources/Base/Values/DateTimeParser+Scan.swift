// From tokens to fields. Each function that reads a token returns the parts that the token has supplied.

extension DateTimeParser {
  mutating func read(_ tokens: [DateTimeToken]) throws(DateTimeFault) {
    for (index, token) in tokens.enumerated() {
      // In front of a time of day, a date is known by what follows it.
      let leads = index == 0 && tokens.count > 1
      let endsInZone = leads && tokens[tokens.count - 1].kind == .compound
      let parts: Parts
      switch token.kind {
      case .clock: parts = try readClock(token)
      case .signed:
        secondsEast = try DateTimeToken.zoneOffset(token.bytes, isNegative: token.isNegative)
        parts = .zone
      case .compound:
        let isDate =
          isTimeOfDay
          ? endsInZone || leads && tokens[1].kind == .clock : label == nil && !found.contains([.month, .day])
        parts = isDate ? try readDate(token.bytes) : try readZoned(token)
      case .number:
        if let label {
          parts = try readLabeled(token.bytes, as: label)
        } else {
          parts = try readNumber(token.bytes, mayBeDate: isTimeOfDay ? endsInZone : found.isDisjoint(with: .date))
        }
      case .word: parts = try readWord(token.text, before: tokens.dropFirst(index + 1).first?.kind)
      }
      guard found.isDisjoint(with: parts) else { throw .syntax }
      found.formUnion(parts)
    }
  }

  private mutating func readClock(_ token: DateTimeToken) throws(DateTimeFault) -> Parts {
    let clock = try token.clock()
    (fields.hour, fields.minute) = (clock.hour, clock.minute)
    (fields.second, fields.microsecond) = (clock.second, clock.microsecond)
    if !isTimeOfDay {
      guard label == nil || label == .time else { throw .syntax }
      label = nil
      try requireTimeOfDay()
    }
    return .time
  }

  /// `1999-01-08`, `08-jan-99`, `1999.008`. The name of a month is read first, since it decides what the numbers are.
  private mutating func readDate(_ bytes: ArraySlice<UInt8>) throws(DateTimeFault) -> Parts {
    var cursor = TextCursor(bytes)
    var known = found
    var numbers: [ArraySlice<UInt8>] = []
    var isNamed = false
    while !cursor.isAtEnd {
      cursor.take { !$0.isASCIIDigit && !$0.isASCIILetter }
      if cursor.isAtDigit {
        numbers.append(cursor.take(while: \.isASCIIDigit))
      } else {
        let word = String(decoding: cursor.take(while: \.isASCIILetter), as: UTF8.self)
        guard case .month(let month) = DateTimeKeyword.all[word], known.insert(.month).inserted else { throw .syntax }
        (fields.month, isNamed) = (month, true)
      }
      cursor.skip()
    }
    for digits in numbers {
      let parts = try readField(digits, known: known, hasMonthName: isNamed)
      guard known.isDisjoint(with: parts) else { throw .syntax }
      known.formUnion(parts)
    }
    guard known.subtracting([.dayOfYear, .zone]) == .date else { throw .syntax }
    return known.subtracting(found)
  }

  /// The name of a zone, or a number with an offset to the west: `040506-08`, `j2451187-08`.
  private mutating func readZoned(_ token: DateTimeToken) throws(DateTimeFault) -> Parts {
    let label = isTimeOfDay ? nil : label
    if label == nil, !TextCursor(token.bytes).isAtDigit {
      guard let zone = TimeZoneRule(zone: token.text) else { throw .unknownZone(token.text) }
      (rule, isZoneName) = (zone, true)
      return .zone
    }
    guard let minus = token.bytes.firstIndex(of: UInt8(ascii: "-")), token.bytes[..<minus].allSatisfy(\.isASCIIDigit)
    else { throw .syntax }
    let digits = token.bytes[..<minus]
    if label == .julianDay {
      secondsEast = try DateTimeToken.zoneOffset(token.bytes[(minus + 1)...], isNegative: true)
      return try readLabeled(digits, as: .julianDay).union([.time, .zone])
    }
    guard label == nil || label == .time, !found.contains(.time) else { throw .syntax }
    if label != nil { self.label = nil }
    secondsEast = try DateTimeToken.zoneOffset(token.bytes[(minus + 1)...], isNegative: true)
    return try readRunTogether(digits, known: knownToNumbers).union(.zone)
  }

  // MARK: Numbers

  /// In a time of day, no number by itself is part of a date.
  private var knownToNumbers: Parts { isTimeOfDay ? found.union(.date) : found }

  private mutating func readNumber(_ bytes: ArraySlice<UInt8>, mayBeDate: Bool) throws(DateTimeFault) -> Parts {
    let known = knownToNumbers
    if let point = bytes.firstIndex(of: UInt8(ascii: ".")) {
      if mayBeDate { return try readDate(bytes) }
      if point - bytes.startIndex > 2 { return try readRunTogether(bytes, known: known) }
    } else if isTimeOfDay ? bytes.count > 4 : bytes.count >= 6 && !(known.overlaps(.date) && known.overlaps(.time)) {
      return try readRunTogether(bytes, known: known)
    }
    return try readField(bytes, known: known, hasMonthName: hasMonthName)
  }

  /// Gives a number to the next field that is missing, by its length and the session's order of fields.
  private mutating func readField(
    _ bytes: ArraySlice<UInt8>, known: Parts, hasMonthName: Bool
  ) throws(DateTimeFault) -> Parts {
    var cursor = TextCursor(bytes)
    guard let value = cursor.takeDigits() else { throw .syntax }
    guard value <= Int32.max else { throw .fieldOutOfRange }
    if let fraction = cursor.takeMicroseconds() { fields.microsecond = fraction }
    let looksLikeYear = bytes.count >= 3 || settings.fieldOrder == .yearMonthDay
    let part: Parts
    switch known.intersection(.date) {
    case .date: return try readRunTogether(bytes, known: known)
    case .year where bytes.count == 3 && (1...366).contains(value):
      dayOfYear = value
      return [.dayOfYear, .month, .day]
    case []: part = looksLikeYear ? .year : settings.fieldOrder == .dayMonthYear ? .day : .month
    case .year, .day: part = .month
    case .month: part = hasMonthName && looksLikeYear ? .year : .day
    case [.year, .month] where hasMonthName && bytes.count >= 3 && yearForm == .twoDigits:
      // `08 Jan 1999` where years come first: the first number was the day.
      (fields.day, fields.year, yearForm) = (fields.year, value, .full)
      return .day
    case [.year, .month]: part = .day
    case [.month, .day]: part = .year
    default: throw .syntax
    }
    switch part {
    case .year: (fields.year, yearForm) = (value, bytes.count <= 2 ? .twoDigits : .full)
    case .month: fields.month = value
    default: fields.day = value
    }
    return part
  }

  /// `19990108`, `990108`, `040506.789`, `0405`.
  private mutating func readRunTogether(_ bytes: ArraySlice<UInt8>, known: Parts) throws(DateTimeFault) -> Parts {
    var cursor = TextCursor(bytes)
    let digits = cursor.take(while: \.isASCIIDigit)
    if let fraction = cursor.takeMicroseconds() {
      fields.microsecond = fraction
    } else if !known.contains(.date), digits.count >= 6 {
      fields.year = digits.dropLast(4).decimalValue
      (fields.month, fields.day) = digits.suffix(4).decimalValue.quotientAndRemainder(dividingBy: 100)
      if digits.count == 6 { yearForm = .twoDigits }
      return .date
    }
    guard !known.contains(.time), digits.count == 4 || digits.count == 6 else { throw .syntax }
    (fields.hour, fields.minute) = digits.prefix(4).decimalValue.quotientAndRemainder(dividingBy: 100)
    fields.second = digits.dropFirst(4).decimalValue
    return .time
  }

  private mutating func readLabeled(
    _ bytes: ArraySlice<UInt8>, as label: DateTimeKeyword.Label
  ) throws(DateTimeFault) -> Parts {
    (self.label, constant) = (nil, nil)
    var cursor = TextCursor(bytes)
    let value = cursor.takeDigits() ?? 0
    guard value <= Int32.max else { throw .fieldOutOfRange }
    switch label {
    case .time: return try readRunTogether(bytes, known: found.union(.date))
    case .julianDay:
      fields.setDate(days: value - DateTime.julianDayOfEpoch)
      yearForm = .astronomical
      guard let fraction = cursor.takeFraction() else { return .date }
      fields.setTime(Int64(fraction * Double(DateTime.microsecondsPerDay)))
      return [.date, .time]
    case .second:
      fields.second = value
      guard let fraction = cursor.takeMicroseconds() else { return .second }
      fields.microsecond = fraction
      return [.second, .fraction]
    case .year where cursor.isAtEnd:
      fields.year = value
      return .year
    case .month where cursor.isAtEnd && !found.contains([.month, .hour]):
      fields.month = value
      return .month
    case .day where cursor.isAtEnd:
      fields.day = value
      return .day
    case .hour where cursor.isAtEnd:
      fields.hour = value
      return .hour
    case .minute where cursor.isAtEnd, .month where cursor.isAtEnd:
      fields.minute = value
      return .minute
    default: throw .syntax
    }
  }

  // MARK: Words

  private mutating func readWord(_ word: String, before next: DateTimeToken.Kind?) throws(DateTimeFault) -> Parts {
    if case .fixed(let seconds, let isDaylight) = ZoneAbbreviation.all[word] {
      secondsEast = seconds
      return isDaylight ? [.zone, .daylight] : .zone
    }
    let spelled = word == "+infinity" && settings.dialect >= .postgres18 ? "infinity" : word
    if let keyword = DateTimeKeyword.all[spelled] { return try read(keyword, before: next) }
    rule = TimeZoneRule(abbreviation: word)
    isZoneName = rule == nil
    guard let zone = rule ?? TimeZoneRule(zone: word) else { throw .syntax }
    rule = zone
    return isZoneName ? .zone : [.zone, .historicZone]
  }

  private mutating func read(_ keyword: DateTimeKeyword, before next: DateTimeToken.Kind?) throws(DateTimeFault)
    -> Parts
  {
    switch keyword {
    case .filler: return []
    case .meridiem(let isAfternoon):
      self.isAfternoon = isAfternoon
      return .meridiem
    case .era(let isBC):
      self.isBC = isBC
      return .era
    case .daylight:
      secondsEast += 3600
      return .daylight
    case .label(let label):
      if label == .time {
        guard isTimeOfDay || found.contains(.date), next == .number || next == .clock || next == .compound else {
          throw .syntax
        }
      }
      self.label = label
      return []
    case .midnightUTC:
      constant = nil
      return [.time, .zone]
    case .now where isTimeOfDay:
      fields.setTime(DateTime.time(fromTimestamp: localNow))
      return .time
    case _ where isTimeOfDay: throw .syntax
    case .now:
      (fields, secondsEast, constant) = (DateTimeFields(timestamp: localNow), settings.timeZone.offset(atUTC: now), nil)
      return [.date, .time, .zone]
    case .daysFromToday(let count):
      fields.setDate(days: today + count)
      constant = nil
      return .date
    case .constant(let constant):
      self.constant = constant
      return .constant
    case .weekday: return .weekday
    case .month(let month):
      // `8 Jan`: the number that was taken for the month is the day.
      let hadDay = found.intersection([.month, .day]) == .month && !hasMonthName && (1...31).contains(fields.month)
      if hadDay { fields.day = fields.month }
      (fields.month, hasMonthName) = (month, true)
      return hadDay ? .day : .month
    }
  }
}

extension DateTimeParser.Parts {
  fileprivate func overlaps(_ other: Self) -> Bool { !isDisjoint(with: other) }
}
