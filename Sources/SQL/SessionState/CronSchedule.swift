import Values

/// When a job is due, as pg_cron reads it. Times are seconds since the Unix epoch, and the zone is UTC.
package struct CronSchedule: Sendable {
  /// Of `N seconds`.
  private var interval: Int?
  /// Minutes, hours, days, months and days of the week. The day 0 is the last one of its month.
  private var fields: [Set<Int>] = []
  /// Unless one of the two fields of days begins with a star, a day has to be in only one of them.
  private var needsBothDays = true

  private static let bounds = [0...59, 0...23, 1...31, 1...12, 0...7]
  private static let names = [
    "", "", "", "jan feb mar apr may jun jul aug sep oct nov dec", "sun mon tue wed thu fri sat",
  ]
  private static let aliases: [Substring: String] = [
    "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
  ]

  package init(_ text: String) throws(SQLError) {
    let invalid = SQLError(
      .invalidParameterValue, "invalid schedule: \(text)",
      hint: "Use cron format (e.g. 5 4 * * *), or interval format '[1-59] seconds'")
    guard text.utf8.count < 1_000 else { throw invalid }
    let lines = text.split(whereSeparator: \.isNewline).map { $0.split { $0 == " " || $0 == "\t" } }
    guard var words = lines.first(where: { $0.first?.hasPrefix("#") == false }) else { throw invalid }
    if ["@reboot", "@restart"].contains(words[0]) {
      throw .unsupported("the schedule \(words[0])", hint: "The nodes of a cluster start one by one.")
    }
    let count = words[0].prefix(while: \.isNumber)
    if ["second", "seconds"].contains(words.joined().dropFirst(count.count).lowercased()) {
      guard let seconds = Int(count), (1...59).contains(seconds) else { throw invalid }
      interval = seconds
      return
    }
    words = Self.aliases[words[0]]?.split(separator: " ") ?? words
    // As in a crontab, any text may follow.
    guard words.count >= Self.bounds.count else { throw invalid }
    for place in Self.bounds.indices {
      guard let values = place == 2 && words[place] == "$" ? [0] : Self.values(words[place], at: place) else {
        throw invalid
      }
      fields.append(values)
    }
    if fields[4].contains(7) { fields[4].insert(0) }
    needsBothDays = words[2].hasPrefix("*") || words[4].hasPrefix("*")
  }

  private static func values(_ word: Substring, at place: Int) -> Set<Int>? {
    let bounds = bounds[place]
    var rest = word
    func take(_ mark: Character) -> Bool {
      guard rest.first == mark else { return false }
      rest.removeFirst()
      return true
    }
    func token() -> Substring {
      let token = rest.prefix { $0.isASCII && ($0.isLetter || $0.isNumber) }
      rest.removeFirst(token.count)
      return token
    }
    func number() -> Int? {
      let token = token().lowercased()
      let named = names[place].split(separator: " ").firstIndex { $0 == token }
      return (named.map { $0 + bounds.lowerBound } ?? Int(token)).flatMap { bounds.contains($0) ? $0 : nil }
    }
    var values: Set<Int> = []
    repeat {
      let isAll = take("*")
      guard let first = isAll ? bounds.lowerBound : number() else { return nil }
      let isRange = isAll || take("-")
      guard isRange || rest.first != "/", let last = isAll ? bounds.upperBound : isRange ? number() : first,
        let step = take("/") ? Int32(token()) : 1, step > 0
      else { return nil }
      values.formUnion(stride(from: first, through: last, by: Int(step)))
    } while take(",")
    return values
  }

  /// - Returns: nil where it is never due.
  package func next(after time: Int) -> Int? {
    if let interval { return time + interval }
    let minutes = fields[1].flatMap { hour in fields[0].map { hour * 60 + $0 } }.sorted()
    let today = time / 86_400
    // February 29 falls on each day of the week within 40 years.
    for day in today - 1...today + 40 * 366 where includes(day) {
      if let minute = minutes.first(where: { day * 86_400 + $0 * 60 > time }) { return day * 86_400 + minute * 60 }
    }
    return nil
  }

  private func includes(_ day: Int) -> Bool {
    let date = DateTime.civil(days: day + DateTime.days(year: 1970, month: 1, day: 1))
    let isLast = date.day == DateTime.daysInMonth(year: date.year, month: date.month)
    let ofMonth = fields[2].contains(date.day) || isLast && fields[2].contains(0)
    let ofWeek = fields[4].contains((day % 7 + 11) % 7)
    return fields[3].contains(date.month) && (needsBothDays ? ofMonth && ofWeek : ofMonth || ofWeek)
  }

  /// `apus_next_run(schedule, after)`.
  package static func nextRun(_ arguments: [Datum]) throws(SQLError) -> Datum {
    guard case .text(let text) = arguments[0], case .timestampTZ(let after) = arguments[1] else { return .null }
    guard after.magnitude < 1 << 62 else { throw SQLError("22008", "timestamp out of range") }
    let epoch = Int(SystemTime.epochMicroseconds / 1_000_000)
    let seconds = Int(after) / 1_000_000 - (after % 1_000_000 < 0 ? 1 : 0)
    return try CronSchedule(text).next(after: seconds + epoch).map { .timestampTZ(Int64($0 - epoch) * 1_000_000) }
      ?? .null
  }
}
