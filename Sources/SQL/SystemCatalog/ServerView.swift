import Keys
import Operations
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
    return await status.nodes.filter { $0.isLive && !$0.node.isLeaving }.map { status in
      let node = status.node
      let (listened, port) = hostAndPort(node.sqlAddress)
      // A node that listens on all of its addresses, and advertises none, is where the other nodes reach it.
      let host = ["0.0.0.0", "::"].contains(listened) ? hostAndPort(node.rpcAddress).host : listened
      return [
        .text(host), .int8(port), .int8(counts[node.id] ?? 0), .text("primary"),
        .text(node.cloud), .text(node.region), .text(node.zone), .text(""),
        .text(String(node.incarnation, radix: 16)),
      ]
    }
  }

  /// Without the brackets of an IPv6 address, which drivers add themselves.
  private static func hostAndPort(_ address: String) -> (host: String, port: Int64) {
    let colon = address.lastIndex(of: ":") ?? address.endIndex
    return (address[..<colon].filter { $0 != "[" && $0 != "]" }, Int64(address[colon...].dropFirst()) ?? 0)
  }
}
