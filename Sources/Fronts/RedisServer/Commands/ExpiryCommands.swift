/// The expiry among the options of `SET` and `GETEX`.
struct ExpiryOption {
  enum Unit: String {
    case seconds = "ex"
    case milliseconds = "px"
    case atSecond = "exat"
    case atMillisecond = "pxat"

    var isInSeconds: Bool { self == .seconds || self == .atSecond }
    var isRelative: Bool { self == .seconds || self == .milliseconds }

    /// The time that an amount names; nil where it overflows.
    func time(_ amount: Int, now: Int) -> Int? {
      let (span, tooLong) = amount.multipliedReportingOverflow(by: isInSeconds ? 1000 : 1)
      let (time, tooLate) = span.addingReportingOverflow(isRelative ? now : 0)
      return tooLong || tooLate ? nil : time
    }
  }

  var unit: Unit?
  var amount: Bytes = []
  /// Whether the option is the one without an amount: `KEEPTTL` or `PERSIST`.
  var isPlain = false

  mutating func read(_ args: inout Arguments, plainWord: StaticString) throws {
    if unit == nil, args.take(plainWord) { return isPlain = true }
    guard !isPlain, let given = Unit(rawValue: try args.next().keyword), unit ?? given == given else {
      throw CommandError.syntax
    }
    (unit, amount) = (given, try args.next())
  }

  func time(now: Int, command: String) throws -> Int? {
    guard let unit else { return nil }
    guard let number = Numbers.integer(amount) else { throw CommandError.notInteger }
    guard number > 0, let time = unit.time(number, now: now) else { throw Self.invalid(in: command) }
    return time
  }

  static func invalid(in command: String) -> CommandError {
    CommandError("invalid expire time in '\(command)' command")
  }
}

enum ExpiryCommands {
  static let all: [Command] = [
    expire("expire", .seconds), expire("pexpire", .milliseconds), expire("expireat", .atSecond),
    expire("pexpireat", .atMillisecond), report("ttl", .seconds), report("pttl", .milliseconds),
    report("expiretime", .atSecond), report("pexpiretime", .atMillisecond), .write("persist", 2, persist),
  ]

  private static func expire(_ name: String, _ unit: ExpiryOption.Unit) -> Command {
    .write(name, -3) { args, space in
      let (key, amount) = (try args.next(), try args.next())
      let conditions = try conditions(args.rest())
      guard let number = Numbers.integer(amount) else { throw CommandError.notInteger }
      guard let time = unit.time(number, now: space.now) else { throw ExpiryOption.invalid(in: name) }
      var head = try space.head(key)
      guard head.exists, conditions.allSatisfy({ $0.holds(for: time, replacing: head.expiry) }) else {
        return .integer(0)
      }
      head.expiry = time
      if time <= space.now { space.remove(head) } else { space.save(head) }
      return .integer(1)
    }
  }

  enum Condition: String {
    case nx, xx, gt, lt

    /// A key or field without an expiry lasts for ever.
    func holds(for time: Int, replacing old: Int?) -> Bool {
      guard let old else { return self == .nx || self == .lt }
      return self == .xx || self == .gt && time > old || self == .lt && time < old
    }
  }

  private static func conditions(_ words: [Bytes]) throws -> Set<Condition> {
    var all: Set<Condition> = []
    for word in words {
      guard let condition = Condition(rawValue: word.keyword) else {
        throw CommandError("Unsupported option \(word.quoted)")
      }
      all.insert(condition)
    }
    if all.contains(.nx), all.count > 1 {
      throw CommandError("NX and XX, GT or LT options at the same time are not compatible")
    }
    if all.contains(.gt), all.contains(.lt) {
      throw CommandError("GT and LT options at the same time are not compatible")
    }
    return all
  }

  private static func report(_ name: String, _ unit: ExpiryOption.Unit) -> Command {
    .read(name, 2) { args, space in
      let head = try space.head(try args.next())
      guard head.exists else { return .integer(-2) }
      guard let expiry = head.expiry else { return .integer(-1) }
      let time = unit.isRelative ? expiry - space.now : expiry
      if !unit.isInSeconds { return .integer(time) }
      return .integer(time / 1000 + (time % 1000 >= 500 ? 1 : 0))
    }
  }

  private static func persist(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    var head = try space.head(try args.next())
    guard head.exists, head.expiry.take() != nil else { return .integer(0) }
    space.save(head)
    return .integer(1)
  }
}
