import ArgumentParser
import Foundation
import LiveWorkloads
import PostgresClient

/// `apus workload`: clients that keep a record, and checkers that read it.
struct WorkloadCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "workload", abstract: "Load a running cluster and check every answer.",
    discussion: """
      Workloads over all nodes given, all at once or those that are named. set: rows inserted and read back (nothing lost, \
      stale or doubled). register: single rows read, written and conditionally updated (linearizable). counter: rows that \
      count (exact). bank: transfers in blocks of every isolation level (every look finds the same total). append: lists \
      appended to and read in blocks of every level (no anomaly that a level excludes). Their tables are workload_set and \
      so on, made anew by each run. kv: the registers as Redis strings. multi: transfers by MULTI (whole, and once). These two \
      use the SQL ports plus 1000, without a login, and leave keys that begin with workload: in database 0. constraints: \
      random writes on a schema that the seed makes (every snapshot keeps all constraints and sums). The exit status is 1 where a promise was broken.
      """)

  @Argument(
    help: "Any of \(WorkloadKind.allCases.map(\.rawValue).joined(separator: ", ")); the first five where none is given."
  )
  var workloads: [WorkloadKind] = []

  @Option(help: "The nodes' SQL ports, with commas.")
  var ports = "5433,5434,5435"

  @OptionGroup var server: ConnectionOptions

  @Option(help: "How long, in seconds.")
  var seconds = 20

  @Option(help: "Choices follow from it; chosen and printed where it is not given.")
  var seed: UInt64?

  func run() throws {
    let numbers = ports.split(separator: ",").map { Int($0.filter { $0 != " " }) ?? 0 }
    guard !numbers.isEmpty, numbers.allSatisfy({ (1...65535).contains($0) }) else {
      throw ValidationError("--ports \(ports): port numbers with commas are expected")
    }
    guard (1...86_400).contains(seconds) else { throw ValidationError("--seconds must be 1 to 86400") }
    let seed = seed ?? UInt64.random(in: 1...999_999)
    say("seed \(seed)")
    let kinds = workloads.isEmpty ? WorkloadKind.usual.filter { !$0.usesRedis } : workloads
    let first = try server.target()
    let targets = (server.port.map { [$0] } ?? numbers).map { port in
      var target = first
      target.port = port
      return target
    }
    let run = WorkloadRun(
      WorkloadOptions(targets: targets, seed: seed, kinds: kinds))
    do throws(PostgresError) {
      try run.start()
    } catch {
      throw CleanExit.failure("error: the workload cannot start: \(error)")
    }
    Thread.sleep(forTimeInterval: TimeInterval(seconds))
    let report = run.finish()
    say(report.text, terminator: "")
    if !report.isGood { throw ExitCode.failure }
  }
}

extension WorkloadKind: ExpressibleByArgument {}
