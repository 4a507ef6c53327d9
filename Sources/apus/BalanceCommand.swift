import ArgumentParser
import Server

/// `apus balance`: how evenly the nodes are used, and whether the cluster evens that out.
struct BalanceCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "balance", abstract: "Show how evenly the nodes are used, or turn balancing on or off.",
    discussion: """
      The cluster evens out replica counts, moves leaders to the region of their requests, and takes load from overloaded \
      nodes. While balancing is off it does none of this. It still keeps rules and leader preferences, repairs, and drains.
      """,
    subcommands: [Status.self, On.self, Off.self])

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Show replicas, leaders and load of each node.")
    @OptionGroup var server: NodePages

    func run() throws {
      let status = try server.status()
      let moves = try PlacementCommand.plan(nil, for: status).moves
      let rows = status.nodes.map { node -> [String] in
        let led = status.tablets.filter { $0.leader == node.id }
        let held = status.tablets.count { $0.replicas.contains { $0.node == node.id } }
        let load = [
          "\(led.reduce(0) { $0 + $1.requestsPerSecond })", "\(node.busyPercent) %",
          "\(Double(node.idlePercent / 10) / 10)",
        ]
        return ["\(node.id)", "\(node.cloud).\(node.region).\(node.zone)", "\(held)", "\(led.count)"]
          + (node.live ? load : ["-", "silent", "-"])
      }
      say("balancing is \(status.balancing ? "on" : "off"); tablets to move: \(moves.count)\n")
      say(
        StatusText.table(["node", "place", "replicas", "leaders", "requests/s", "busy", "idle cores"], rows),
        terminator: "")
    }
  }

  struct On: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Let replicas and leaders move for balance.")
    @OptionGroup var server: NodePages

    func run() throws { try BalanceCommand.set(true, at: server) }
  }

  struct Off: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Begin no more moves for balance.")
    @OptionGroup var server: NodePages

    func run() throws { try BalanceCommand.set(false, at: server) }
  }

  private static func set(_ isOn: Bool, at server: NodePages) throws {
    try server.execute(
      "SELECT apus_set_balance(\(isOn))", at: try server.status(), hint: "apus balance status shows how it is now"
    )
    say("balancing is \(isOn ? "on" : "off")")
  }
}
