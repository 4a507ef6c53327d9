import Foundation
import PostgresClient
import TestSupport
import Testing

extension ClusterTests {
  /// Random queries over random tables, on a PostgreSQL 15 and here: the same columns and rows, or the same SQLSTATE.
  ///
  /// `SEED=n` plays one set of tables and its queries; `APUS_QUERIES=n` as many queries as are wished for, from a seed that is
  /// printed.
  @Suite("Random queries")
  struct DifferentialTests {
    private static let environment = ProcessInfo.processInfo.environment
    private static let queriesOfSeed = 100
    private static let seeds: [UInt64] = {
      if let seed = environment["SEED"].flatMap({ UInt64($0) }) { return [seed] }
      if let count = environment["APUS_QUERIES"].flatMap({ Int($0) }) {
        let first = UInt64.random(in: 1...1_000_000_000)
        print("queries from SEED=\(first) on")
        return (0..<UInt64(max(1, count / queriesOfSeed))).map { first + $0 }
      }
      return Seed.numbers(8)
    }()

    @Test("give what PostgreSQL gives")
    func queries() throws {
      let trial = try Trial(schema: "random_queries")
      defer { trial.end() }
      var (failed, different) = (0, 0)
      for seed in Self.seeds where different < 3 {
        var random = RandomQuery(seed: seed)
        let (definition, changes) = (random.definition(), ["BEGIN"] + random.changes())
        try trial.begin(with: definition)
        for number in 0..<Self.queriesOfSeed {
          let isInBlock = number >= Self.queriesOfSeed * 2 / 3
          if number == Self.queriesOfSeed * 2 / 3 { try trial.execute(changes) }
          let query = random.next()
          let answers = try trial.askAndUndo(query, isInBlock: isInBlock)
          if answers.reference.hasPrefix("ERROR") { failed += 1 }
          guard answers.differ else { continue }
          different += 1
          Issue.record("SEED=\(seed)\n\(trial.shrunk(query, after: definition + (isInBlock ? changes : []), answers))")
          break
        }
      }
      // A generator whose queries fail compares nothing.
      #expect(failed * 10 < Self.seeds.count * Self.queriesOfSeed, "\(failed) queries failed on both")
    }

    @Test("fail as they fail with PostgreSQL")
    func errors() throws {
      let trial = try Trial(schema: "random_errors")
      defer { trial.end() }
      try trial.begin(with: RandomFault.definition)
      var states: Set<String> = []
      for seed in Self.seeds {
        var random = RandomFault(seed: seed)
        for _ in 0..<Self.queriesOfSeed {
          let query = random.next()
          let answers = try trial.askAndUndo(query, isInBlock: false)
          if answers.reference.hasPrefix("ERROR") { states.insert(answers.reference) }
          if answers.differ { Issue.record("SEED=\(seed)\n\(query.text);\n\(answers)") }
        }
      }
      #expect(states.count >= min(20, 3 * Self.seeds.count), "too few kinds of errors")
    }

    @Test("are shrunk where they differ")
    func shrinking() throws {
      let trial = try Trial(schema: "shrinking")
      defer { trial.end() }
      let setup = ["CREATE TABLE a (k int)", "CREATE TABLE b (k int)", "INSERT INTO a VALUES (1), (2), (3)"]
      let query = RandomQuery.Query(text: "SELECT a.k, (1 + 2), version() FROM a LEFT JOIN b ON true WHERE a.k > 1")
      try trial.begin(with: setup)
      #expect(trial.shrunk(query, after: setup, trial.ask(query)).hasPrefix("SELECT version() ;\nPostgreSQL"))
    }
  }
}
