/// What the blocking commands share. None of them waits: it replies that it is blocked, and `BlockedClients` runs it again.
struct Blocking {
  /// 0 for none.
  let timeoutMilliseconds: Int

  init(seconds text: Bytes, now: Int) throws {
    guard let seconds = Numbers.double(text) else { throw CommandError("timeout is not a float or out of range") }
    guard seconds * 1000 < 9e18 else { throw CommandError("timeout is out of range") }
    try self.init(milliseconds: Int(max(-1, seconds * 1000).rounded(.up)), now: now)
  }

  init(milliseconds: Int, now: Int) throws {
    guard milliseconds >= 0 else { throw CommandError("timeout is negative") }
    guard milliseconds <= .max - now else { throw CommandError("timeout is out of range") }
    timeoutMilliseconds = milliseconds
  }

  /// Of a blocking pop; nil where its argument is malformed.
  /// Nil for a group's reader, too: a long backlog may take longer than its timeout, and each attempt would be given up.
  init?(ofPop call: Call) {
    if call.command.awaited == .stream { return nil }
    let place = if case .counted = call.command.keys { 1 } else { call.arguments.count - 1 }
    try? self.init(seconds: call.arguments[place], now: 0)
  }

  /// - Parameters:
  ///   - arguments: for the next attempts.
  ///   - nothing: the reply in a `MULTI` or a script, where no command blocks.
  func reply(again arguments: [Bytes], in space: Keyspace, else nothing: Reply = .nullArray) -> Reply {
    guard space.mode == .single || space.mode == .woken else { return nothing }
    return .aggregate(.blocked, [.integer(timeoutMilliseconds)] + arguments.map(Reply.bulk))
  }

  /// The first of the keys that exists. A client that waits already ignores a key that has become something else.
  static func firstHead(of keys: [Bytes], kind: Head.Kind, in space: Keyspace) throws -> Head? {
    for head in try space.heads(keys) where head.exists {
      if head.kind == kind { return head }
      if space.mode != .woken { throw CommandError.wrongType }
    }
    return nil
  }
}

extension Call {
  /// A move does not wait for its destination.
  var awaitedKeys: ArraySlice<Bytes> { ["blmove", "brpoplpush"].contains(command.name) ? keys.prefix(1) : keys }

  /// A read of streams blocks only with its option `BLOCK`.
  var mayBlock: Bool {
    command.awaited == .stream ? StreamReadOptions(of: arguments)?.blocking != nil : command.awaited != nil
  }
}

/// The arguments of `LMPOP` and `ZMPOP`, and of their blocking forms.
struct MultiplePop {
  let keys: [Bytes]
  let isFromStart: Bool
  private(set) var count = 1
  private(set) var blocking: Blocking?

  init(_ args: inout Arguments, start: StaticString, end: StaticString, blocks: Bool, now: Int) throws {
    let timeout = blocks ? try args.next() : nil
    keys = try args.next(try args.integer(from: 1, else: "numkeys should be greater than 0"))
    isFromStart = try args.either(start, or: end)
    if args.take("count", before: 1) { count = try args.integer(from: 1, else: "count should be greater than 0") }
    try args.requireEnd()
    if let timeout { blocking = try Blocking(seconds: timeout, now: now) }
  }
}
