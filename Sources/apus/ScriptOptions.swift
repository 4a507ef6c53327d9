import ArgumentParser
import Foundation
import PlacementRules
import Server
import Simulation
import UserScripts

/// The options with which `apus simulate` runs a user's own SQL.
struct ScriptOptions: ParsableArguments {
  @Option(name: .long, help: ArgumentHelp("SQL that creates the tables and their first rows.", valueName: "file"))
  var schema: [String] = []

  @Option(
    name: .long, help: ArgumentHelp("A pgbench script, as FILE or FILE@WEIGHT. May be repeated.", valueName: "file"))
  var script: [String] = []

  @Option(name: .long, help: ArgumentHelp("Queries that must yield no rows. May be repeated.", valueName: "file"))
  var check: [String] = []

  @Option(name: .long, help: "Clients that run the scripts. (default: 4)")
  var clients: Int?

  @Option(name: .long, help: "How often each client runs a script. (default: 8)")
  var transactions: Int?

  @Option(
    name: .long, help: "What a client retries: conflicts, none, or all, which includes unknown outcomes. (default: all)"
  )
  var retry: String?

  @Option(name: .long, help: ArgumentHelp("A variable of the scripts. May be repeated.", valueName: "name=value"))
  var define: [String] = []

  @Option(name: .long, help: ArgumentHelp("Where the nodes are; see cluster/topologies.", valueName: "file"))
  var topology: String?

  @Option(name: .long, help: ArgumentHelp("Where the tables lie; see cluster/placement.", valueName: "file"))
  var placement: String?

  /// The same options, for another process.
  var flags: [String] {
    func list(_ value: (some CustomStringConvertible)?) -> [String] { value.map { [$0.description] } ?? [] }
    let lists: KeyValuePairs<String, [String]> = [
      "schema": schema, "script": script, "check": check, "define": define, "clients": list(clients),
      "transactions": list(transactions), "retry": list(retry), "topology": list(topology),
      "placement": list(placement),
    ]
    return lists.flatMap { name, values in values.map { "--\(name)=\($0)" } }
  }

  var isGiven: Bool { !flags.isEmpty }

  /// False where one of the files is a pipe.
  var mayBeReadAgain: Bool {
    var paths = schema + check + script.map { Self.weighted($0).path }
    paths += [topology, placement].compactMap(\.self)
    return paths.allSatisfy { path in
      var status = stat()
      return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG && !path.hasPrefix("/dev/")
    }
  }

  func validate() throws {
    guard isGiven else { return }
    guard !schema.isEmpty, !script.isEmpty, !check.isEmpty else {
      throw ValidationError("Your own SQL needs --schema, --script and --check.")
    }
    guard (1...64).contains(clients ?? 1) else { throw ValidationError("--clients: 1 to 64 is expected") }
    guard (1...100).contains(transactions ?? 1) else { throw ValidationError("--transactions: 1 to 100 is expected") }
    if let retry, ScriptTrial.Retry(rawValue: retry) == nil {
      throw ValidationError("--retry \(retry): all, conflicts or none is expected")
    }
    if let wrong = define.first(where: { $0.prefixMatch(of: /\w+=/) == nil }) {
      throw ValidationError("--define \(wrong): NAME=VALUE is expected")
    }
    guard script.contains(where: { Self.weighted($0).weight > 0 }) else {
      throw ValidationError("--script: one needs a weight above 0")
    }
  }

  private static func weighted(_ script: String) -> (path: String, weight: UInt64) {
    guard let match = script.wholeMatch(of: /(.*)@([0-9]{1,9})/), let weight = UInt64(match.2) else {
      return (script, 1)
    }
    return (String(match.1), weight)
  }

  /// Reads all files.
  func trial(on scenario: Scenario) throws -> ScriptTrial {
    func read<Value>(_ path: String, _ parse: (ScriptFile) throws -> Value) throws -> Value {
      try PlacementCommand.File.reading(path) { try parse(ScriptFile($0, named: path)) }
    }
    var trial = ScriptTrial(
      schema: try schema.flatMap { path in
        // Each file begins with the default settings, as under psql. A dump leaves an empty search path.
        [PlacedStatement("RESET ALL", at: path)] + (try read(path) { try $0.statements() })
      },
      scripts: try script.map(Self.weighted).map { path, weight in
        try read(path) { try BenchScript($0, weight: weight) }
      },
      checks: try check.flatMap { try read($0) { try $0.statements() } })
    trial.scenario = scenario
    trial.clientCount = clients ?? trial.clientCount
    trial.requestsPerClient = transactions ?? trial.requestsPerClient
    trial.retry = retry.flatMap(ScriptTrial.Retry.init) ?? trial.retry
    for definition in define {
      let name = definition.prefix { $0 != "=" }
      trial.variables[String(name)] = String(definition.dropFirst(name.count + 1))
    }
    guard let topology else {
      if placement != nil { throw ValidationError("--placement needs --topology") }
      return trial
    }
    let nodes = try PlacementCommand.File.reading(topology) { try Topology(yaml: $0, named: topology) }
    guard (3...12).contains(nodes.places.count) else { throw ValidationError("--topology: 3 to 12 nodes are expected") }
    trial.topology = zip(1..., nodes.places).map { number, place in
      ScriptTrial.Node(
        cloud: place.cloud, region: place.region, zone: place.zone, delayMilliseconds: nodes.delays(from: number))
    }
    guard let placement else { return trial }
    try PlacementCommand.File.reading(placement) { text in
      let file = try PlacementFile(yaml: text, named: placement)
      trial.schema = try file.tablespaceStatements(among: nodes.places).map(PlacedStatement.init) + trial.schema
      trial.placements = file.tableStatements.map(PlacedStatement.init)
    }
    return trial
  }
}
