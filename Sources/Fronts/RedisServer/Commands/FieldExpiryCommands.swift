/// Commands that set or report the expiries of a hash's fields.
enum FieldExpiryCommands {
  static let all: [Command] = [
    expire("hexpire", .seconds), expire("hpexpire", .milliseconds), expire("hexpireat", .atSecond),
    expire("hpexpireat", .atMillisecond), report("httl", .seconds), report("hpttl", .milliseconds),
    report("hexpiretime", .atSecond), report("hpexpiretime", .atMillisecond), .write("hpersist", -5, persist),
    .write("hgetex", -5, getAndExpire), .write("hsetex", -6, setExpiring),
  ]

  private static var noField: Reply { .integer(-2) }
  private static var noExpiry: Reply { .integer(-1) }

  /// A time as a command names it.
  private struct Time {
    let unit: ExpiryOption.Unit
    let amount: Int

    init(_ unit: ExpiryOption.Unit, _ args: inout Arguments, now: Int) throws {
      self.unit = unit
      amount = try args.integer()
      guard amount >= 0 else { throw CommandError("invalid expire time, must be >= 0") }
      guard unit.time(amount, now: now) ?? .max <= FieldExpiries.timeMax else {
        throw ExpiryOption.invalid(in: args.command)
      }
    }

    func expiry(in hash: HashEdit) -> Int { min(unit.time(amount, now: hash.now) ?? .max, FieldExpiries.timeMax) }
  }

  /// The expiry among the options of `HGETEX` and `HSETEX`.
  private struct TimeOption {
    /// `PERSIST` or `KEEPTTL`.
    let plainWord: String
    var time: Time?
    var isPlain = false

    mutating func read(_ word: String, _ args: inout Arguments, now: Int) throws -> Bool {
      let unit = ExpiryOption.Unit(rawValue: word)
      guard unit != nil || word == plainWord else { return false }
      guard time == nil, !isPlain else {
        throw CommandError("Only one of EX, PX, EXAT, PXAT or \(plainWord.uppercased()) arguments can be specified")
      }
      time = try unit.map { try Time($0, &args, now: now) }
      isPlain = unit == nil
      return true
    }
  }

  private static func expire(_ name: String, _ unit: ExpiryOption.Unit) -> Command {
    .write(name, -6) { args, space in
      let head = try space.head(try args.next(), of: .hash)
      let time = try Time(unit, &args, now: space.now)
      var condition: ExpiryCommands.Condition?
      let names = try args.fields { word, _ in
        guard let given = ExpiryCommands.Condition(rawValue: word) else { return false }
        guard condition ?? given == given else { throw CommandError("Multiple condition flags specified") }
        condition = given
        return true
      }
      var hash = try HashEdit(head, fields: names, in: space)
      let expiry = time.expiry(in: hash)
      let replies = hash.places.map { place -> Reply in
        guard let field = hash[place] else { return noField }
        guard condition?.holds(for: expiry, replacing: field.expiry) ?? true else { return .integer(0) }
        hash.expire(place, at: expiry)
        return .integer(hash[place] == nil ? 2 : 1)
      }
      try hash.save()
      return .array(replies)
    }
  }

  private static func report(_ name: String, _ unit: ExpiryOption.Unit) -> Command {
    .read(name, -5) { args, space in
      let head = try space.head(try args.next(), of: .hash)
      let replies = try HashCommands.fields(try args.onlyFields(), of: head, in: space).map { field -> Reply in
        guard let field else { return noField }
        guard let expiry = field.expiry else { return noExpiry }
        let time = unit.isRelative ? expiry - (head.fields?.now ?? space.now) : expiry
        // Unlike the seconds of a key, these are rounded up.
        return .integer(unit.isInSeconds ? time / 1000 + (time % 1000).signum() : time)
      }
      return .array(replies)
    }
  }

  private static func persist(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .hash)
    var hash = try HashEdit(head, fields: try args.onlyFields(), in: space)
    let replies = hash.places.map { place -> Reply in
      guard let field = hash[place] else { return noField }
      guard field.expiry != nil else { return noExpiry }
      hash.expire(place, at: nil)
      return .integer(1)
    }
    try hash.save()
    return .array(replies)
  }

  private static func getAndExpire(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .hash)
    var option = TimeOption(plainWord: "persist")
    let names = try args.fields { try option.read($0, &$1, now: space.now) }
    var hash = try HashEdit(head, fields: names, in: space)
    let expiry = option.time?.expiry(in: hash)
    var values: [Reply] = []
    for place in hash.places {
      // A field may be named many times, and the reply repeats its value.
      try space.source.hold(bytes: hash[place]?.byteCount ?? 0)
      values.append(.optional(hash[place]?.value))
      if expiry != nil || option.isPlain && hash[place]?.expiry != nil { hash.expire(place, at: expiry) }
    }
    try hash.save()
    return .array(values)
  }

  /// `NX` and `XX`, which ask for the key, are Valkey's.
  private static func setExpiring(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var option = TimeOption(plainWord: "keepttl")
    var fieldsMustExist: Bool?
    var keyMustExist: Bool?
    let pairs = try args.fields(width: 2) { word, args in
      switch word {
      case "fnx", "fxx":
        guard fieldsMustExist == nil else { throw CommandError("Only one of FXX or FNX arguments can be specified") }
        fieldsMustExist = word == "fxx"
      case "nx", "xx":
        guard keyMustExist == nil else { throw CommandError.syntax }
        keyMustExist = word == "xx"
      default: return try option.read(word, &args, now: space.now)
      }
      return true
    }
    let head = try space.collection(key, of: .hash)
    if keyMustExist == head.isNew { return .integer(0) }
    var hash = try HashEdit(head, fields: stride(from: 0, to: pairs.count, by: 2).map { pairs[$0] }, in: space)
    if hash.places.contains(where: { fieldsMustExist == (hash[$0] == nil) }) { return .integer(0) }
    for place in hash.places {
      hash.set(place, to: pairs[2 * place + 1], expiry: option.isPlain ? hash[place]?.expiry : nil, event: "hset")
    }
    if let expiry = option.time?.expiry(in: hash) { for place in hash.places { hash.expire(place, at: expiry) } }
    try hash.save()
    return .integer(1)
  }
}
