/// `INCREX`: an increment within bounds, which also sets the key's expiry.
struct BoundedIncrement {
  static let command = Command.write("increx", -2, run)

  private var amount = 1
  private var lower = Int.min
  private var upper = Int.max
  /// A sum beyond a bound then becomes that bound. Otherwise it changes nothing.
  private var saturates = false
  private var expiry = ExpiryOption()
  /// `ENX`: an expiry that the key has stays.
  private var keepsExpiry = false

  private init(_ args: inout Arguments) throws {
    var seen: Set<String> = []
    while !args.isAtEnd {
      guard seen.insert(args.all[args.position].keyword).inserted else { throw CommandError.syntax }
      if args.take("byint", before: 1) {
        amount = try args.integer(from: .min, else: "Increment is not an integer or out of range")
      } else if args.take("byfloat", before: 1) {
        throw CommandError.unsupported("INCREX with BYFLOAT")
      } else if args.take("lbound", before: 1) {
        lower = try args.integer(from: .min, else: "LBOUND is not an integer or out of range")
      } else if args.take("ubound", before: 1) {
        upper = try args.integer(from: .min, else: "UBOUND is not an integer or out of range")
      } else if args.take("saturate") {
        saturates = true
      } else if args.take("enx") {
        keepsExpiry = true
      } else {
        try expiry.read(&args, plainWord: "persist")
      }
    }
    if keepsExpiry, expiry.unit == nil { throw CommandError("ENX flag requires an expiration") }
    guard lower <= upper else { throw CommandError("LBOUND can't be greater than UBOUND") }
  }

  private static func run(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    let options = try Self(&args)
    let end = try options.expiry.time(now: space.now, command: "increx")
    var head = try space.head(key, of: .string)
    guard let old = head.exists ? Numbers.integer(try space.string(of: head)) : 0 else { throw CommandError.notInteger }
    let sum = Int128(old) + Int128(options.amount)
    let new = min(max(Int(clamping: sum), options.lower), options.upper)
    guard new == sum || options.saturates else { return .array([.integer(old), .integer(0)]) }
    guard let applied = Int(exactly: Int128(new) - Int128(old)) else {
      throw CommandError("applied increment would overflow")
    }
    let existed = head.exists
    head.update(Bytes(decimal: new))
    let changesExpiry = head.expiry == nil ? end != nil : options.expiry.isPlain || end != nil && !options.keepsExpiry
    if changesExpiry { head.expiry = end }
    if changesExpiry, let end, end <= space.now {
      if existed { space.remove(head) }
    } else {
      space.save(head)
      if changesExpiry { space.events.append(KeyEvent(end == nil ? "persist" : "expire", head, class: "g")) }
    }
    return .array([.integer(new), .integer(applied)])
  }
}
