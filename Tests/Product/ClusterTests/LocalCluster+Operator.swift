import Foundation
import LiveWorkloads
import Testing

/// What an operator asks of a cluster.
extension LocalCluster {
  /// Runs a command of `apus` against node 1.
  /// - Parameter line: the command is ended as soon as it prints a line that begins so.
  func apus(_ arguments: String..., interruptedAt line: String? = nil) throws -> Program.Output {
    let speaksSQL = ["node", "tablet", "check"].contains(arguments[0])
    let address = speaksSQL ? ["--port", "\(sqlPort)"] : ["--http", "127.0.0.1:\(sqlPort + 3000)"]
    let script = #"exec "$@" > >(while read -r line; do [[ $line != "$0"* ]] || kill $$; done)"#
    let interrupter = line.map { ["bash", "-c", script, $0] } ?? []
    return try Program.run("/usr/bin/timeout", ["60"] + interrupter + [binary.path] + arguments + address)
  }

  /// The first sample of a metric.
  func metric(_ name: String, of node: Int) throws -> Double {
    let lines = try Wire.http(sqlPort + 2999 + node, "metrics").split(separator: "\n")
    let line = try #require(lines.first { $0.hasPrefix(name + " ") || $0.hasPrefix(name + "{") }, "\(name)")
    return try #require(line.split(separator: " ").last.flatMap { Double($0) })
  }
}
