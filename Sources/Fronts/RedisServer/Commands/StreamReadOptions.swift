/// The arguments of `XREAD` and `XREADGROUP`, up to their ids.
struct StreamReadOptions {
  let keys: [Bytes]
  private(set) var limit = Int.max
  private(set) var blocking: Blocking?
  private(set) var reader: (group: Bytes, consumer: Bytes)?
  private(set) var needsAcknowledgement = true

  init(_ args: inout Arguments, now: Int) throws {
    let hasGroup = args.all[0].isKeyword("xreadgroup")
    while !args.take("streams", before: 1) {
      if args.take("count", before: 1) {
        limit = try args.integer()
        if limit <= 0 { limit = .max }
      } else if args.take("block", before: 1) {
        let time = try args.integer(from: .min, else: "timeout is not an integer or out of range")
        blocking = try Blocking(milliseconds: time, now: now)
      } else if hasGroup, args.take("group", before: 2) {
        reader = (try args.next(), try args.next())
      } else if hasGroup, args.take("noack") {
        needsAcknowledgement = false
      } else if hasGroup, args.take("claim") {
        throw CommandError.unsupported("XREADGROUP with CLAIM")
      } else {
        throw CommandError.syntax
      }
    }
    guard args.remainingCount % 2 == 0 else {
      throw CommandError("Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
    }
    keys = try args.next(args.remainingCount / 2)
  }

  /// Nil where the arguments are malformed.
  init?(of arguments: [Bytes]) {
    var args = Arguments(arguments)
    try? self.init(&args, now: 0)
  }
}
