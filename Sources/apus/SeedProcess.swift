import Foundation
import LiveWorkloads
import Simulation

/// What came of one seed: a line of JSON that the process which ran it writes.
struct SeedOutcome: Codable {
  var seed: UInt64
  var report: SimulationRun.Report?
  /// What is wrong; nil where nothing is.
  var failure: String?

  var line: String {
    get throws { String(decoding: try JSONEncoder().encode(self), as: UTF8.self) }
  }
}

/// Some seeds in a process of their own.
///
/// The tasks of a simulated node that crashed stay suspended, and Swift frees neither them nor what they hold: some
/// megabytes a seed, which the end of a process gives back. And a seed that traps ends only its own process.
enum SeedProcess {
  /// - Parameter options: of `apus simulate`, without the seeds.
  /// - Returns: outcomes from the first seed on, up to the first that failed.
  static func run(_ seeds: Range<UInt64>, _ options: [String]) -> [SeedOutcome] {
    let program = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath().path
    let count = seeds.upperBound - seeds.lowerBound
    let words = ["simulate", "--json", "--seed", "\(seeds.lowerBound)", "--seeds", "\(count)"] + options
    var outcomes: [SeedOutcome] = []
    // What the process said of the seed that it did not come to the end of.
    var lastWords: [Substring] = []
    do {
      let output = try Program.run(program, words)
      for line in output.text.split(separator: "\n") {
        if let outcome = try? JSONDecoder().decode(SeedOutcome.self, from: Data(line.utf8)) {
          outcomes.append(outcome)
          lastWords = []
        } else {
          lastWords.append(line)
        }
      }
      if outcomes.count == count || outcomes.last?.failure != nil { return outcomes }
      lastWords.append("its process ended with status \(output.status)")
    } catch {
      lastWords.append("\(error)")
    }
    let seed = seeds.lowerBound + UInt64(outcomes.count)
    return outcomes + [SeedOutcome(seed: seed, failure: lastWords.suffix(20).joined(separator: "\n"))]
  }
}
