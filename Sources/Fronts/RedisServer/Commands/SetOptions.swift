/// The options of `SET` and `MSETEX`.
struct SetOptions {
  /// `XX` or `NX`.
  private(set) var mustExist: Bool?
  private(set) var comparison: StringComparison?
  private(set) var returnsOld = false
  private var end: Int?
  private var keepsExpiry = false

  init(_ args: inout Arguments, now: Int) throws {
    let isForOneKey = args.all[0].isKeyword("set")
    var expiry = ExpiryOption()
    while !args.isAtEnd {
      if mustExist != true, args.take("nx") {
        mustExist = false
      } else if mustExist != false, args.take("xx") {
        mustExist = true
      } else if isForOneKey, args.take("get") {
        returnsOld = true
      } else if isForOneKey, let kind = StringComparison.Kind(rawValue: args.all[args.position].keyword) {
        guard comparison?.kind ?? kind == kind else { throw CommandError.syntax }
        comparison = StringComparison(kind: kind, operand: try args.next(2)[1])
      } else {
        try expiry.read(&args, plainWord: "keepttl")
      }
    }
    guard mustExist == nil || comparison == nil else { throw CommandError.syntax }
    end = try expiry.time(now: now, command: isForOneKey ? "set" : "msetex")
    keepsExpiry = expiry.isPlain
  }

  /// Of the string that takes the place of a key.
  func expiry(replacing head: Head) -> Int? { keepsExpiry && head.exists ? head.expiry : end }
}
