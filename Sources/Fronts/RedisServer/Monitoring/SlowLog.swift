import DequeModule
import Runtime
import Schema
import Synchronization

/// `SLOWLOG`: the last slow commands of one node. A role sees those of the roles whose statements it sees in SQL.
final class SlowLog: Sendable {
  /// A negative one turns the log off.
  let thresholdMicroseconds = Atomic(10_000)
  let lengthMax = Atomic(128)
  /// The newest comes first.
  private let state = Mutex<(entries: Deque<(role: RoleID, reply: Reply)>, nextID: Int)>(([], 0))

  func takes(nanoseconds: UInt64) -> Bool {
    (0...Int(nanoseconds / 1000)).contains(thresholdMicroseconds.load(ordering: .relaxed))
  }

  /// - Parameter time: in microseconds since the Unix epoch.
  func add(
    _ request: Request, nanoseconds: UInt64, at time: UInt64, by role: RoleID, from address: Address, name: String
  ) {
    let calls = request.calls.dropFirst(request.guardCount)
    // A blocking command is meant to wait.
    guard request.mode == .atomic || !request.calls[0].mayBlock else { return }
    let words =
      request.mode == .atomic ? (["exec"] + calls.map(\.command.name)).map(Bytes.init(text:)) : Self.words(of: calls[0])
    var shown = words.prefix(32).map {
      $0.count > 128 ? Bytes($0[..<128]) + Bytes(text: "... (\($0.count - 128) more bytes)") : $0
    }
    if words.count > 32 { shown[31] = Bytes(text: "... (\(words.count - 31) more arguments)") }
    state.withLock { state in
      let numbers = [state.nextID, Int(time / 1_000_000), Int(nanoseconds / 1000)].map(Reply.integer)
      state.entries.prepend((role, .array(numbers + [.bulks(shown), .text("\(address)"), .text(name)])))
      state.entries.removeLast(max(0, state.entries.count - lengthMax.load(ordering: .relaxed)))
      state.nextID += 1
    }
  }

  private static func words(of call: Call) -> [Bytes] {
    let hasSecret = ["auth", "hello", "acl", "config"].contains(call.command.name)
    return [Bytes(text: call.command.shownName)]
      + call.arguments.dropFirst().map { hasSecret ? Bytes(text: "(redacted)") : $0 }
  }

  func reply(to args: inout Arguments, with rights: Rights) throws -> Reply {
    let seen = state.withLock { $0.entries }.filter { rights.seesActivity(of: $0.role) }.map(\.reply)
    let word = try args.next()
    switch (word.keyword, args.remainingCount) {
    case ("len", 0): return .integer(seen.count)
    case ("get", 0...1):
      let count = args.isAtEnd ? 10 : try args.integer(from: -1, else: "count should be greater than or equal to -1")
      return .array(count < 0 ? seen : Array(seen.prefix(count)))
    case ("reset", 0):
      guard rights.isSuperuser else { throw CommandError("only a superuser may use SLOWLOG RESET", code: "NOPERM") }
      state.withLock { $0.entries = [] }
      return .ok
    default: throw CommandError.subcommand(word, of: "slowlog")
    }
  }
}

extension Rights {
  func seesActivity(of other: RoleID) -> Bool { hasPrivileges(of: other) || hasPrivileges(of: .readAllStats) }
}
