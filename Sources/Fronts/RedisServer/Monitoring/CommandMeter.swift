import Schema
import SessionRegistry
import Synchronization

/// Counts the commands of one loop's clients, for `INFO commandstats` and `pg_stat_statements`.
final class CommandMeter: Sendable {
  struct Totals {
    let name: String
    let text: String
    let id: Int64
    var calls = 0
    var failures = 0
    var nanoseconds: UInt64 = 0

    init(_ command: Command) {
      name = command.shownName
      text = CommandMeter.prefix + name.uppercased()
      id = Int64(text.utf8.reduce(0) { Keyspace.mix(UInt64($0) &+ UInt64($1)) })
    }

    fileprivate mutating func add(_ time: UInt64, hasFailed: Bool, by role: RoleID, to statements: StatementMeter) {
      calls += 1
      nanoseconds += time
      if hasFailed { return failures += 1 }
      let key = StatementTotals.Key(id: id, role: role, database: DatabaseDescriptor.ownName)
      statements.count(nil, key, text: text, nanoseconds: time, rows: 0, isNewCall: true)
    }
  }

  /// It tells a command from a statement.
  static var prefix: String { "REDIS " }

  private let statements: StatementMeter
  private let commands = Mutex<[ObjectIdentifier: Totals]>([:])

  init(_ statements: StatementMeter) { self.statements = statements }

  var totals: [Totals] { commands.withLock { Array($0.values) } }

  func text(of command: Command) -> String {
    commands.withLock { $0[ObjectIdentifier(command)]?.text } ?? Totals(command).text
  }

  /// - Parameter nanoseconds: of each request.
  func count(_ requests: ArraySlice<Request>, _ replies: [Reply], nanoseconds: UInt64, by role: RoleID) {
    commands.withLock { commands in
      for (request, reply) in zip(requests, replies) {
        var parts: [Reply] = []
        if request.mode == .atomic {
          if case .aggregate(_, let all) = reply { parts = all } else if !reply.isError { continue }
        }
        let calls = request.calls.dropFirst(request.guardCount)
        for (place, call) in calls.enumerated() {
          commands[ObjectIdentifier(call.command), default: Totals(call.command)].add(
            nanoseconds / UInt64(calls.count), hasFailed: (parts.isEmpty ? reply : parts[place]).isError, by: role,
            to: statements)
        }
      }
    }
  }
}

extension Command {
  var shownName: String { self === InternalCommands.watch ? "watch" : name }
}
