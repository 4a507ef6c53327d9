import Mutants
import Server

/// The cluster's status for a person.
struct StatusText {
  let status: StatusDocument
  init(_ status: StatusDocument) { self.status = status }

  func text(withTablets: Bool) -> String {
    var text = status.problem.map { "Node \(status.node) cannot serve: \($0)\n\n" } ?? ""
    for alarm in status.alarms ?? [] { text += "Alarm of node \(status.node): \(alarm)\n\n" }
    if let switches = status.faultSwitches {
      text += "Node \(status.node) runs under fault switches for tests: \(switches.joined(separator: "; "))\n\n"
    }
    // A node that has not heard of the cluster yet knows nothing of it.
    if status.nodes.isEmpty, Rule.admitsIgnorance.holds { return text }
    text += Self.table(
      ["node", "state", "zone", "sql", "http", "leads", "replicas"],
      status.nodes.map { node in
        [
          "\(node.id)", state(of: node),
          "\(node.cloud).\(node.region).\(node.zone)", node.sql, node.http, "\(node.leaders)", "\(node.replicas)",
        ]
      })
    let withoutLeader = status.tablets.filter { $0.leader == nil }
    let behind = status.tablets.flatMap(\.replicas).filter { ($0.lag ?? 0) > 1000 }
    let (tables, tablets) = (status.tables.count { $0.indexOf == nil }, status.tablets.count)
    text += "\n\(tables) table\(tables == 1 ? "" : "s"), \(tablets) tablet\(tablets == 1 ? "" : "s")"
    if !status.tablets.isEmpty {
      text += withoutLeader.isEmpty ? ", all with a leader" : ", \(withoutLeader.count) WITHOUT A LEADER"
    }
    if !behind.isEmpty { text += ", \(behind.count) replicas far behind" }
    text += "\n"
    for alarm in ClusterDocument(status).alarms { text += "\(alarm.level): \(alarm.text)\n" }
    if withTablets || !withoutLeader.isEmpty {
      text +=
        "\n"
        + Self.table(
          ["tablet", "table", "leader", "term", "commit", "bytes", "replicas (node:lag)"],
          (withTablets ? status.tablets : withoutLeader).map { tablet in
            [
              "\(tablet.id)", tablet.table ?? "(shared)", tablet.leader.map { "\($0)" } ?? "none", "\(tablet.term)",
              "\(tablet.commitIndex)", "\(tablet.bytes)",
              tablet.replicas.map { "\($0.node):\($0.lag.map { "\($0)" } ?? "?")" }.joined(separator: " "),
            ]
          })
    }
    return text
  }

  private func state(of node: StatusDocument.Node) -> String {
    if node.live { return node.damaged == 0 ? "live" : "live, \(node.damaged) replicas are rebuilt" }
    return node.silentSeconds > 0 ? "silent for \(duration(node.silentSeconds))" : "does not answer"
  }

  private func duration(_ seconds: Double) -> String {
    seconds < 120 ? "\(Int(seconds)) s" : "\(Int(seconds / 60)) min"
  }

  static func table(_ head: [String], _ rows: [[String]]) -> String {
    let rows = rows.map { $0.map(Output.oneLine) }
    let widths = head.indices.map { column in
      ([head] + rows).map { $0[column].count }.max() ?? 0
    }
    return ([head] + rows).map { row in
      var line = ""
      for (column, cell) in row.enumerated() {
        line += cell
        if column < row.count - 1 { line += String(repeating: " ", count: widths[column] - cell.count + 2) }
      }
      return line + "\n"
    }.joined()
  }
}
