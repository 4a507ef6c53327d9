import Foundation
import PostgresClient
import TestSupport
import Testing

extension ClusterTests {
  /// Steps of two or three sessions, drawn at random: what they answer, who waits for whom, and what is left in the tables is
  /// the same as with PostgreSQL, where the schedule is made.
  @Test("Random schedules of several sessions go as with PostgreSQL")
  func interleavings() throws {
    let levels = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
    try Self.compare(RandomSteps.self, named: "interleaving", at: levels + levels, count: 20 * Seed.factor)
  }

  /// The same with schema changes, and with the definitions that are left.
  @Test("Random schedules of schema changes and writes go as with PostgreSQL")
  func schemaInterleavings() throws {
    let levels = Array(repeating: "READ COMMITTED", count: 6)
    try Self.compare(RandomSchemaSteps.self, named: "schema_interleaving", at: levels, count: 8 * Seed.factor)
  }

  /// - Parameter levels: of the series, each of which has `count` schedules.
  private static func compare<Steps: StepSource>(
    _ steps: Steps.Type, named prefix: String, at levels: [String], count: Int
  ) throws {
    let (nodes, reference) = (try SharedCluster.running().targets, [try ReferenceServer.running()])
    let first = ProcessInfo.processInfo.environment["SEED"].flatMap { UInt64($0) } ?? 1
    let series = try levels.enumerated().map { number, level in
      let name = "\(prefix)_\(number)"
      let own = try nodes.inDatabase(name)
      for statement in Steps.setup { try PostgresConnection(own[0]).execute(statement) }
      return (level, Seed(first + UInt64(number)), own, try reference.inDatabase(name))
    }
    // Schedules mostly wait, so the series run side by side.
    let differences = try onThreads(series) {
      try compare(steps, count: count, at: $0, seed: $1, nodes: $2, reference: $3)
    }
    for case let difference? in differences { Issue.record("\(difference)") }
  }

  /// - Returns: the first difference that is not meant.
  private static func compare<Steps: StepSource>(
    _: Steps.Type, count: Int, at level: String, seed: Seed, nodes: [PostgresConnection.Target],
    reference: [PostgresConnection.Target]
  ) throws -> String? {
    var equalCount = 0
    var random = seed
    for number in 1...count {
      var draw = Steps(at: level, &random)
      let made = try Schedule(after: Steps.setup, at: level, on: reference, expected: nil, watchSeconds: 0.1)
      defer { made.end() }
      var steps: [IsolationScript.Step] = []
      while let step = draw.next(isWaiting: made.isWaiting, &random) {
        steps.append(step)
        try made.take(step)
      }
      let played = try Schedule(after: Steps.setup, at: level, on: nodes, expected: made.transcript)
      defer { played.end() }
      // Behind a difference the two have nothing in common.
      for step in steps where comparable(made.transcript).starts(with: comparable(played.transcript)) {
        if !played.isWaiting(step.session) { try played.take(step) }
      }
      let (ours, theirs) = (comparable(played.transcript), comparable(made.transcript))
      if ours == theirs {
        equalCount += 1
      } else if !isMeant(ours, theirs, by: Steps.self, at: level) {
        return """
          \(seed), schedule \(number) at \(level)
          PostgreSQL: \(theirs.joined(separator: "\n"))
          Apus: \(ours.joined(separator: "\n"))
          """
      }
    }
    return equalCount * 100 >= count * Steps.equalPercentMin
      ? nil : "\(seed): only \(equalCount) of \(count) schedules at \(level) are equal to their end"
  }

  /// Of errors the code counts.
  private static func comparable(_ transcript: [String]) -> [String] {
    transcript.map { line in
      guard let error = line.range(of: "ERROR: ") else { return line }
      return String(line[..<error.upperBound]) + line[error.upperBound...].prefix(5)
    }
  }

  /// Which statement of a deadlock is its victim is not said.
  private static func isMeant(_ ours: [String], _ theirs: [String], by steps: (some StepSource).Type, at level: String)
    -> Bool
  {
    if (ours + theirs).contains(where: { $0.contains("40P01") }) { return true }
    guard let place = zip(ours, theirs).enumerated().first(where: { $1.0 != $1.1 })?.offset else { return false }
    return steps.mayDiffer(ours, theirs, at: place, level: level)
  }
}

/// Draws the steps of one schedule.
protocol StepSource: SendableMetatype {
  /// Statements before each schedule.
  static var setup: [String] { get }
  /// Of the schedules, so many must have no difference at all.
  static var equalPercentMin: Int { get }
  init(at level: String, _ random: inout Seed)
  /// - Returns: a step of a session that does not wait; nil at the end, where each of those is out of its block.
  mutating func next(isWaiting: (String) -> Bool, _ random: inout Seed) -> IsolationScript.Step?
  /// Whether the first difference of two transcripts is meant.
  static func mayDiffer(_ ours: [String], _ theirs: [String], at place: Int, level: String) -> Bool
}

/// Draws statements on rows.
private struct RandomSteps: StepSource {
  static let equalPercentMin = 70
  static let setup = [
    "CREATE TABLE IF NOT EXISTS parents (id int PRIMARY KEY, u int UNIQUE, v int)",
    "CREATE TABLE IF NOT EXISTS children (id int PRIMARY KEY, p int REFERENCES parents)",
    "DELETE FROM children", "DELETE FROM parents", "INSERT INTO parents VALUES (1, 1, 0), (2, 2, 1), (3, 3, 2)",
    "INSERT INTO children VALUES (1, 3)",
  ]
  private var left = 12
  /// They are read at the end.
  private var tables = ["children", "parents"]
  private var inBlock: [String: Bool]
  private let level: String
  /// Sessions whose block has not read anything.
  private var fresh: Set<String> = []

  init(at level: String, _ random: inout Seed) {
    self.level = level
    inBlock = Dictionary(
      uniqueKeysWithValues: ["a", "b", "c"].prefix(Bool.random(using: &random) ? 2 : 3).map { ($0, false) })
  }

  mutating func next(isWaiting: (String) -> Bool, _ random: inout Seed) -> IsolationScript.Step? {
    let free = inBlock.keys.sorted().filter { !isWaiting($0) }
    left -= 1
    if left < 0 {
      guard let last = free.first(where: { inBlock[$0] == true }) else {
        return tables.popLast().map { IsolationScript.Step(session: "z", statement: "SELECT * FROM \($0) ORDER BY id") }
      }
      inBlock[last] = false
      return IsolationScript.Step(session: last, statement: Bool.random(using: &random) ? "COMMIT" : "ROLLBACK")
    }
    guard let session = free.randomElement(using: &random) else { return nil }
    return IsolationScript.Step(session: session, statement: statement(of: session, &random))
  }

  private mutating func statement(of session: String, _ random: inout Seed) -> String {
    guard inBlock[session] == true else {
      if Int.random(in: 0..<4, using: &random) == 0 { return Self.statement(&random) }
      inBlock[session] = true
      fresh.insert(session)
      return "BEGIN"
    }
    // The first statement of a block that loses against another transaction runs again here, as nothing was shown.
    if fresh.remove(session) != nil, level != "READ COMMITTED" { return "SELECT count(*), sum(v) FROM parents" }
    switch Int.random(in: 0..<20, using: &random) {
    case 0..<4:
      inBlock[session] = false
      return "COMMIT"
    case 4: return "SAVEPOINT s"
    case 5: return "ROLLBACK TO s"
    default: return Self.statement(&random)
    }
  }

  private static func statement(_ random: inout Seed) -> String {
    func number(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
    let (key, other, value) = (number(1...4), number(1...4), number(0...3))
    let conditions = [
      "id = \(key)", "id = \(key)", "id = \(key) AND v = \(value)", "v = \(value)", "u = \(key)", "true",
      "id IN (\(key), \(other))", "id BETWEEN \(min(key, other)) AND \(max(key, other))",
    ]
    let condition = conditions[number(0...(conditions.count - 1))]
    let strength = ["UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"][number(0...3)]
    let policy = ["", " NOWAIT", " SKIP LOCKED"][number(0...2)]
    let statements = [
      "UPDATE parents SET v = v + 1 WHERE \(condition)", "UPDATE parents SET v = v + 1 WHERE \(condition)",
      "UPDATE parents SET id = \(number(5...9)) WHERE id = \(key)",
      "UPDATE parents SET u = \(number(1...6)) WHERE id = \(key)",
      "DELETE FROM parents WHERE \(condition)",
      "INSERT INTO parents VALUES (\(number(1...9)), \(number(1...9)), \(value))",
      "INSERT INTO parents VALUES (\(number(1...6)), \(number(1...6)), \(value)) ON CONFLICT DO NOTHING",
      "INSERT INTO parents VALUES (\(key), \(other), \(value)) ON CONFLICT (id) DO UPDATE SET v = parents.v + 10",
      "SELECT * FROM parents WHERE \(condition) ORDER BY id", "SELECT count(*), sum(v) FROM parents",
      "SELECT * FROM parents WHERE \(condition) ORDER BY id FOR \(strength)\(policy)",
      "INSERT INTO children VALUES (\(number(1...6)), \(key))", "DELETE FROM children WHERE id = \(key)",
    ]
    return statements[number(0...(statements.count - 1))]
  }

  /// - A statement that waits for one of its rows has locked others than PostgreSQL's, which takes one after the other.
  /// - An INSERT of a key that is taken says so at once, or waits for the transaction that holds the row: which of the two
  ///   depends on how the row is held, and differs.
  /// - At `SERIALIZABLE` another statement, or another transaction, may get the 40001. And a statement locks the keys that it
  ///   names and does not change.
  static func mayDiffer(_ ours: [String], _ theirs: [String], at place: Int, level: String) -> Bool {
    var step = ""
    var waiting: Set<Substring> = []
    for line in theirs[..<place] {
      if !line.hasPrefix("  ") { step = line }
      if line == "  waits" { waiting.insert(step.prefix(1)) }
      if line.hasPrefix("  "), line.dropFirst(3).hasPrefix(": ") { waiting.remove(line.dropFirst(2).prefix(1)) }
    }
    let meetsLock = ours[place] == "  waits" || ours[place].hasSuffix("55P03") || step.hasSuffix("SKIP LOCKED")
    if level == "SERIALIZABLE", meetsLock || (ours[place] + theirs[place]).contains("40001") { return true }
    return !waiting.isEmpty || step.contains(": INSERT") && [ours[place], theirs[place]].contains("  waits")
  }
}
