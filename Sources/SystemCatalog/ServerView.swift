import Keys
import Plan
import Schema
import Values

/// The nodes that clients can connect to, as drivers that spread their connections ask for them: `yb_servers()`.
enum ServerView {
  static let servers = VirtualTable(
    schema: "sys", name: "servers", oid: 15_005,
    columns: [
      ("host", .text), ("port", .int8), ("num_connections", .int8), ("node_type", .text), ("cloud", .text),
      ("region", .text), ("zone", .text), ("public_ip", .text), ("uuid", .text),
    ]
  ) { input in
    async let status = input.dataPlane.clusterStatus()
    let sessions = input.registry.statuses + (await input.dataPlane.otherSessions())
    let counts = Dictionary(sessions.map { (ProcessID.node(of: $0.processID), Int64(1)) }, uniquingKeysWith: +)
    return await status.nodes.filter(\.isLive).map { status in
      let node = status.node
      let colon = node.sqlAddress.lastIndex(of: ":") ?? node.sqlAddress.endIndex
      let port = Int64(node.sqlAddress[colon...].dropFirst()) ?? 0
      return [
        .text(String(node.sqlAddress[..<colon])), .int8(port), .int8(counts[node.id] ?? 0), .text("primary"),
        .text(node.cloud), .text(node.region), .text(node.zone), .text(""),
        .text(String(node.incarnation, radix: 16)),
      ]
    }
  }
}
