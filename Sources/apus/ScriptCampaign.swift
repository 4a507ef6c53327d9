import ArgumentParser
import Foundation
import Simulation
import Synchronization
import UserScripts

/// Runs the seeds of `apus simulate` for a user's own SQL, and says what came of them.
struct ScriptCampaign {
  let trial: ScriptTrial
  /// What gives a seed the same run in another process.
  let flags: [String]
  /// Nil where all seeds have to run in this process.
  let jobs: Int?
  let end: Date?
  let keepsGoing: Bool

  func run(_ seeds: Range<UInt64>) throws {
    let began = Date()
    var totals = Campaign.Totals()
    var failures: [SeedOutcome] = []
    // The first seed shows a mistake in the files before other processes start.
    var rest = seeds[...]
    while let seed = rest.popFirst() {
      do { totals.add(try trial.run(seed: seed)) } catch let mistake as ScriptError {
        throw CleanExit.failure("error: \(mistake)")
      } catch { failures.append(SeedOutcome(seed: seed, failure: "\(error)")) }
      if !failures.isEmpty && !keepsGoing || end.map({ Date() > $0 }) == true { rest = rest.suffix(0) }
      if jobs != nil { break }
    }
    if let jobs, !rest.isEmpty {
      let found = Mutex<[SeedOutcome]>([])
      let run = SeedRun(rest.startIndex..<rest.endIndex, after: totals, jobs: jobs, end: end, goesOn: keepsGoing, flags)
      run.wait { outcomes, _, _ in found.withLock { $0 += outcomes.filter { $0.failure != nil } } }
      totals = run.totals
      failures += found.withLock { $0 }.sorted { $0.seed < $1.seed }
    }
    try report(totals, failures: keepsGoing ? failures : Array(failures.prefix(1)), since: began)
  }

  private func report(_ totals: Campaign.Totals, failures: [SeedOutcome], since began: Date) throws {
    for outcome in failures {
      say("FAILED \(outcome.failure ?? "")\n")
      say("replay with: apus simulate --seed \(outcome.seed) \(flags.map(Self.quoted).joined(separator: " "))\n")
    }
    say("seeds     \(totals.seeds) passed, \(failures.count) failed, in \(Int(Date().timeIntervalSince(began))) s")
    if totals.seeds > 0 {
      say("requests  " + totals.outcomes.sorted { $0.key < $1.key }.map { "\($1) \($0)" }.joined(separator: ", "))
      let faults = totals.faults.map { "\($0) \($1)" }.sorted() + ["unknown outcome \(totals.unknown)"]
      say("faults    " + faults.joined(separator: ", "))
    }
    guard failures.isEmpty else { throw ExitCode(1) }
    guard totals.outcomes[ScriptTrial.completed] != nil else {
      throw CleanExit.failure("error: no script has run to its end, so the checks prove nothing")
    }
  }

  /// For a shell.
  private static func quoted(_ word: String) -> String {
    word.wholeMatch(of: /[\w=.,@\/:+-]+/) == nil ? "'" + word.replacing("'", with: "'\\''") + "'" : word
  }
}
