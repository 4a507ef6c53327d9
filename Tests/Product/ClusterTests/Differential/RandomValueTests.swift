import Foundation
import TestSupport
import Testing

extension ClusterTests {
  /// Random input for the parsers of values, templates and patterns, on a PostgreSQL 15 and here: the same result, or the same
  /// SQLSTATE. `SEED=n` plays other inputs.
  @Suite("Random values")
  struct RandomValueTests {
    private static let seed = Seed(ProcessInfo.processInfo.environment["SEED"].flatMap { UInt64($0) } ?? 1)
    private static let count = 400 * Seed.factor

    @Test("give what PostgreSQL gives", arguments: RandomValue.Subject.allCases)
    func values(_ subject: RandomValue.Subject) throws {
      let servers = try Comparison()
      var random = RandomValue(seed: Self.seed)
      var (settings, answered, different) = ([String](), 0, 0)
      for number in 0..<Self.count where different < 5 {
        if number.isMultiple(of: 50) {
          settings = random.settings()
          try servers.prepare(settings)
        }
        let query = "SELECT " + random.expression(subject)
        let (ours, reference) = try servers.ask(query)
        if reference.error == nil { answered += 1 }
        // By bytes: Swift's `==` takes composed and decomposed text for the same.
        if ours.description.utf8.elementsEqual(reference.description.utf8) { continue }
        different += 1
        Issue.record("\(Self.seed): \(settings)\n\(query.debugDescription)\nPostgreSQL: \(reference)\nApus: \(ours)")
      }
      // A generator whose inputs are all refused compares little.
      #expect(different > 0 || answered * 4 > Self.count, "only \(answered) inputs were valid")
    }
  }
}
