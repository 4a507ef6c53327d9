import Foundation
import LiveWorkloads
import Testing

/// A program that serves HTTP beside a test, for two minutes at most.
struct Daemon {
  let port: Int
  private let process: Int32
  private let logFile: URL

  /// Starts a program of the Prometheus project on a free port of loopback.
  init(_ words: [String], environment: [String: String] = [:], logFile: URL) throws {
    port = try #require((31_000 + Int(getpid()) % 900..<32_000).first { (try? Wire.Socket(port: $0)) == nil })
    self.logFile = logFile
    let script = #"timeout 120 "$@" >"$0" 2>&1 & echo $!"#
    let output = try Program.run(
      "/bin/bash", ["-c", script, logFile.path] + words + ["--web.listen-address=127.0.0.1:\(port)"], environment)
    process = try #require(Int32(output.text.trimmingCharacters(in: .newlines)))
    try Wait.until("\(words[0]) listens") { (try? Wire.Socket(port: port)) != nil }
  }

  var log: String { (try? String(contentsOf: logFile, encoding: .utf8)) ?? "" }

  func get(_ path: String, _ parameters: String...) throws -> String {
    let options = parameters.flatMap { ["--data-urlencode", $0] }
    return try Program.run("/usr/bin/curl", ["-sG", "--noproxy", "*", "http://127.0.0.1:\(port)/\(path)"] + options)
      .text
  }

  func stop() { kill(process, SIGTERM) }
}
