import ArgumentParser
import Encryption
import Foundation
import Server

/// `apus encryption`: what the nodes have encrypted, and new keys for them.
struct EncryptionCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "encryption", abstract: "Show what is encrypted at rest, or rotate the keys.",
    discussion: """
      A node encrypts its files when it is started with the setting encryption_key. It rewrites older files in the background, \
      and serves meanwhile.
      """,
    subcommands: [Status.self, Rotate.self])

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Show for each node what is still plain, or under an old key.")
    @Flag(help: "Wait until no node that answers rewrites files.") var wait = false
    @Flag(help: "Exit with 1 unless all files of all nodes have their newest key.") var check = false
    @Flag(help: "Print JSON.") var json = false
    @OptionGroup var server: NodePages

    func run() async throws {
      let (document, bytes) = try await EncryptionCommand.document(at: server, waits: wait, isQuiet: json)
      if json { try Output.write(bytes) } else { say(EncryptionCommand.text(of: document), terminator: "") }
      if check, document.nodes.contains(where: { $0.status?.state != .encrypted }) { throw ExitCode.failure }
    }
  }

  struct Rotate: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Give each encrypted node a new key, and wait until no file has an old one.",
      discussion: """
        Each node also reads its encryption_key again. Where the file or the command gives another key now, the node needs that \
        one from then on. The nodes go on if you interrupt this command.
        """)
    @Flag(help: "Return when the nodes have their new keys.") var noWait = false
    @OptionGroup var server: NodePages

    func run() async throws {
      try server.execute(
        "SELECT apus_rotate_encryption_keys()", at: try server.status(),
        hint: "apus encryption status shows the nodes")
      let (document, _) = try await EncryptionCommand.document(at: server, waits: !noWait, isQuiet: false)
      say(EncryptionCommand.text(of: document), terminator: "")
      if document.nodes.contains(where: { $0.status == nil }) { throw ExitCode.failure }
    }
  }

  private static func document(at server: NodePages, waits: Bool, isQuiet: Bool) async throws -> (
    EncryptionDocument, Data
  ) {
    var nextReport = ContinuousClock.now + .seconds(2)
    while true {
      let bytes = try server.get("encryption")
      let document: EncryptionDocument = try server.document(in: bytes)
      let busy = document.nodes.filter { $0.status?.isRewriting == true }
      guard waits, !busy.isEmpty else { return (document, bytes) }
      if !isQuiet, ContinuousClock.now >= nextReport {
        nextReport = ContinuousClock.now + .seconds(10)
        for node in busy {
          guard let status = node.status else { continue }
          let line = "node \(node.id): \(size(status.plainBytes + status.oldKeyBytes)) left to rewrite"
          Output.complain(line + (status.problem.map { "; \($0)" } ?? ""))
        }
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  private static func text(of document: EncryptionDocument) -> String {
    let rows = document.nodes.map { node -> [String] in
      guard let status = node.status else { return ["\(node.id)", "not heard", "-", "-", "-", "-", "-"] }
      guard let generation = status.keyGeneration, let seconds = status.keyCreatedSeconds else {
        return ["\(node.id)", status.state.rawValue, "all", "-", "-", "-", "-"]
      }
      return [
        "\(node.id)", status.state.rawValue, status.state == .decrypting ? "-" : size(status.plainBytes),
        size(status.oldKeyBytes), "\(generation)",
        Date(timeIntervalSince1970: Double(seconds)).formatted(.iso8601), status.operatorKey ?? "-",
      ]
    }
    let problems = document.nodes.compactMap { node in node.status?.problem.map { "node \(node.id) waits: \($0)\n" } }
    return StatusText.table(["node", "state", "plain", "old key", "key", "made", "operator's key"], rows)
      + problems.joined()
  }

  private static func size(_ bytes: Int) -> String {
    bytes == 0 ? "0" : bytes < 10 << 20 ? "\((bytes + 1023) >> 10) KiB" : "\(bytes >> 20) MiB"
  }
}
