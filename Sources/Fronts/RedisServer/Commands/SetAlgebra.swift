import Keys

/// Unions, intersections and differences of sets and sorted sets. The result is made in memory.
struct SetAlgebra {
  private enum Operation: String, CaseIterable { case union, inter, diff }
  private enum Aggregate: String { case sum, min, max, count }

  private struct Operand {
    let head: Head
    var weight = 1.0
  }

  private let operation: Operation
  private var operands: [Operand]
  private var aggregate = Aggregate.sum
  private let space: Keyspace

  static let all: [Command] =
    Operation.allCases.flatMap(commands)
    + [.read("sintercard", -3, keys: .counted(at: 1), countSets), sorted("zintercard", .inter, counts: true)]

  private static func commands(for operation: Operation) -> [Command] {
    let name = operation.rawValue
    return [
      plain("s\(name)", operation, stores: false), plain("s\(name)store", operation, stores: true),
      sorted("z\(name)", operation), sorted("z\(name)store", operation, stores: true),
    ]
  }

  private init(_ operation: Operation, of keys: [Bytes], allowsScores: Bool, in space: Keyspace) throws {
    (self.operation, self.space) = (operation, space)
    operands = try space.heads(keys).map { head in
      guard !head.exists || head.kind == .set || allowsScores && head.kind == .sortedSet else {
        throw CommandError.wrongType
      }
      return Operand(head: head)
    }
  }

  // MARK: Computing

  /// Members with named ids and their scores, in no order.
  private func result() throws -> [Member] {
    // The order of the operands decides how sums are rounded; Redis takes the smallest first.
    let ordered = operation == .diff ? operands : operands.sorted { $0.head.size < $1.head.size }
    if operation == .union { return try union(of: ordered) }
    var members = try space.collect(Member.named, of: ordered[0].head)
    members = try space.steps.once {
      members.map { Member(id: $0.id, score: Self.number(score(of: $0, in: ordered[0]))) }
    }
    for operand in ordered.dropFirst() { members = try narrow(members, by: operand) }
    return members
  }

  private func union(of operands: [Operand]) throws -> [Member] {
    let parts = try operands.map { try space.collect(Member.named, of: $0.head) }
    return try space.steps.once {
      var (members, places): ([Member], [Bytes: Int]) = ([], [:])
      for (operand, part) in zip(operands, parts) {
        for member in part {
          let score = Self.number(self.score(of: member, in: operand))
          if let place = places[member.id] {
            members[place].score = combined(members[place].score ?? 0, score)
          } else {
            places[member.id] = members.count
            members.append(Member(id: member.id, score: score))
          }
        }
      }
      return members
    }
  }

  /// Looks the members up in one more operand.
  private func narrow(_ members: [Member], by operand: Operand) throws -> [Member] {
    try space.steps.loop((rest: members[...], kept: [Member]())) { state in
      let part = state.rest.prefix(2_000)
      for (member, other) in zip(part, try space.members(part.map(\.id), of: operand.head)) {
        if operation == .diff, other == nil { state.kept.append(member) }
        guard operation == .inter, let other else { continue }
        state.kept.append(Member(id: member.id, score: combined(member.score ?? 0, score(of: other, in: operand))))
      }
      state.rest = state.rest.dropFirst(part.count)
      return !state.rest.isEmpty
    }.kept
  }

  /// A member of a plain set has the score 1, and so has any member that is counted.
  private func score(of member: Member, in operand: Operand) -> Double {
    (aggregate == .count ? 1 : member.score ?? 1) * operand.weight
  }

  private func combined(_ first: Double, _ second: Double) -> Double {
    switch aggregate {
    case .sum, .count: Self.number(first + second)
    case .min: second < first ? second : first
    case .max: second > first ? second : first
    }
  }

  private static func number(_ score: Double) -> Double { score.isNaN ? 0 : score }

  // MARK: Sets

  private static func plain(_ name: String, _ operation: Operation, stores: Bool) -> Command {
    let body: Command.Body = { args, space in
      let target = stores ? try args.next() : nil
      let members = try SetAlgebra(operation, of: args.rest(), allowsScores: false, in: space).result()
      guard let target else { return .bulks(NamedMembers.inSetOrder(members).map(\.name), as: .set) }
      let old = try space.head(target)
      var head = space.replacing(old, by: .set)
      try space.steps.each(of: members.indices) { try space.put(Member(id: members[$0].id), in: head) }
      head.size = members.count
      if old.exists || !members.isEmpty { space.save(head) }
      return .integer(members.count)
    }
    return stores ? .write(name, -3, keys: .all, body) : .read(name, -2, keys: .all, body)
  }

  private static func countSets(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let count = try args.integer(from: 1, else: "numkeys should be greater than 0")
    guard count <= args.remainingCount else {
      throw CommandError("Number of keys can't be greater than number of args")
    }
    let (keys, limit) = (try args.next(count), try limit(&args))
    return .integer(min(limit, try SetAlgebra(.inter, of: keys, allowsScores: false, in: space).result().count))
  }

  private static func limit(_ args: inout Arguments) throws -> Int {
    var limit = 0
    while args.take("limit", before: 1) { limit = try args.integer(from: 0, else: "LIMIT can't be negative") }
    try args.requireEnd()
    return limit == 0 ? .max : limit
  }

  // MARK: Sorted sets

  private static func sorted(_ name: String, _ operation: Operation, stores: Bool = false, counts: Bool = false)
    -> Command
  {
    let body: Command.Body = { args, space in
      let target = stores ? try args.next() : nil
      let count = try args.integer()
      guard count > 0 else { throw CommandError("at least 1 input key is needed for '\(name)' command") }
      var algebra = try SetAlgebra(operation, of: try args.next(count), allowsScores: true, in: space)
      if counts { return .integer(min(try limit(&args), try algebra.result().count)) }
      let withScores = try algebra.readOptions(&args, allowsScores: !stores)
      let members = try algebra.result()
      if let target { return try SortedSet.store(members, at: try space.head(target), in: space) }
      let ordered = members.map { Member(id: SortedSet.id($0.name, $0.score ?? 0), score: $0.score) }
      return NamedMembers.reply(ordered.sorted { KeyRange.isLess($0.id, $1.id) }, withDetails: withScores)
    }
    return stores
      ? .write(name, -4, keys: .counted(at: 2, hasTarget: true), body) : .read(name, -3, keys: .counted(at: 1), body)
  }

  /// - Returns: whether scores are wanted.
  private mutating func readOptions(_ args: inout Arguments, allowsScores: Bool) throws -> Bool {
    var withScores = false
    while !args.isAtEnd {
      if operation != .diff, args.take("weights", before: operands.count) {
        for place in operands.indices {
          guard let weight = Numbers.double(try args.next()) else { throw CommandError("weight value is not a float") }
          operands[place].weight = weight
        }
      } else if operation != .diff, args.take("aggregate", before: 1) {
        guard let chosen = Aggregate(rawValue: try args.next().keyword) else { throw CommandError.syntax }
        aggregate = chosen
      } else if allowsScores, args.take("withscores") {
        withScores = true
      } else {
        throw CommandError.syntax
      }
    }
    return withScores
  }
}
