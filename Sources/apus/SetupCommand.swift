import ArgumentParser
import Foundation
import Node
import Runtime
import Security
import Server

/// `apus setup`: gives the installed service its certificates and settings, and starts it.
struct SetupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "setup", abstract: "Make this machine a node of a secure cluster, and start its service.",
    discussion: """
      Run it as root. On the first machine it makes the cluster's authority, and prints the command for the others. It keeps the \
      settings that the file has, and on the first machine also the data of a node that has run alone or was recovered.
      """)

  @Argument(help: "The name or address by which clients and the other nodes reach this machine.") var host: String
  @Option(help: "The node's zone.") var zone: String?
  @Option(
    help: ArgumentHelp("The first machine. APUS_JOIN_TOKEN has to hold a token of it.", valueName: "host:port"))
  var join: String?
  @Option(help: "On the first machine: for how many others it prints a command.") var others: UInt8 = 2
  @Option(help: "The address that all ports listen on.") var listen = "0.0.0.0"
  @Option(help: "The service's settings. The certificates go into certs beside them.")
  var config = "/etc/apus/apus.yaml"
  @Flag(help: "Do not start the service.") var noStart = false

  private static let tokenMinutes: UInt64 = 60

  private var directory: CertificateDirectory {
    CertificateDirectory(URL(fileURLWithPath: config).deletingLastPathComponent().appendingPathComponent("certs").path)
  }

  func run() throws {
    do {
      let (text, settings) = try newSettings()
      let tokens = join == nil ? try makeCertificates(for: settings) : []
      if join == nil { try FounderMark(inCertificates: directory.path).prepare() }
      try write(text)
      if !noStart { try startService() }
      say(join == nil ? nextSteps(settings, tokens) : "This node joins the cluster. apus status shows when it has.")
    } catch {
      throw CleanExit.failure("error: \(error)")
    }
  }

  /// The file with the settings of a secure node. It changes nothing, so a refusal leaves the machine as it was.
  private func newSettings() throws -> (text: String, settings: NodeConfiguration) {
    let text = try TextFile.read(config)
    let old = try NodeConfiguration.load(file: (config, text), environment: [:], flags: [:])
    guard old.members.isEmpty, old.join.isEmpty, old.certificateDirectory == nil else {
      throw NodeStartError("\(config) is set up already: it has members, join or certificates")
    }
    guard !directory.has("node.crt"), directory.has("ca.crt") == directory.has("ca.key") else {
      throw NodeStartError(
        "\(directory.path) has the certificates of an earlier node",
        hint: "Move them away. To keep their authority, leave ca.crt there, and add ca.key.")
    }
    var added = [("certificates", directory.path)]
    for port in ["sql", "rpc", "http"] { added += [("\(port)_host", listen), ("\(port)_advertise", host)] }
    if let zone { added.append(("zone", zone)) }
    if let join {
      guard let token = ProcessInfo.processInfo.environment["APUS_JOIN_TOKEN"], JoinToken(token) != nil else {
        throw NodeStartError(
          "APUS_JOIN_TOKEN is not a whole token",
          hint: "On the first machine, apus cert token --dir \(directory.path) prints one.")
      }
      guard !FileManager.default.fileExists(atPath: "\(old.dataDirectory)/identity") else {
        throw NodeStartError(
          "\(old.dataDirectory) belongs to a node that has run before",
          hint: "Only an empty node can join. Stop the service, and move that directory's contents away.")
      }
      added += [("join", join), ("join_token", token)]
    }
    let new = try SettingsText.setting(added, in: text, named: config)
    return (new, try NodeConfiguration.load(file: (config, new), environment: [:], flags: [:]))
  }

  /// The authority, unless there is one, and certificates for this node and the superuser.
  /// - Returns: a token for each other machine.
  private func makeCertificates(for settings: NodeConfiguration) throws -> [JoinToken] {
    if !directory.has("ca.key") { try directory.save(try Authority.create(days: Authority.defaultDays.authority)) }
    let (authority, trusted) = (try directory.authority(), try SecretFile.require(directory.file("ca.crt")))
    let (cluster, clientKey, nodeKey) = (settings.cluster.lowercased(), try Key.generate(), try Key.generate())
    let client = try authority.issue(client: "apus", for: clientKey, days: Authority.defaultDays.client)
    let node = try authority.issue(
      node: CertifiedNode(cluster: cluster, number: settings.node), hosts: [host], for: nodeKey,
      days: Authority.defaultDays.node)
    try directory.save([client] + authority.chain, clientKey, as: "client.apus", authorities: trusted)
    try directory.save([node] + authority.chain, nodeKey, as: "node", authorities: trusted)
    let expiry = UInt64(Date().timeIntervalSince1970) + Self.tokenMinutes * 60
    return try (0..<others).map { _ in try JoinToken(by: authority, cluster: cluster, expiry: expiry) }
  }

  /// Gives all files to the service's user, which owns the directory of the certificates. The settings may hold a token.
  private func write(_ settings: String) throws {
    let files = FileManager.default
    try files.createDirectory(
      atPath: directory.path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    try SecretFile.write(Array(settings.utf8), to: config, isPrivate: true)
    guard geteuid() == 0 else { return }
    let owner = try files.attributesOfItem(atPath: directory.path).filter {
      [.ownerAccountID, .groupOwnerAccountID].contains($0.key)
    }
    for path in try [config] + files.contentsOfDirectory(atPath: directory.path).map(directory.file) {
      try files.setAttributes(owner, ofItemAtPath: path)
    }
  }

  private func startService() throws {
    for verb in ["enable", "restart"] {
      let process = try Process.run(URL(fileURLWithPath: "/usr/bin/env"), arguments: ["systemctl", verb, "apus"])
      process.waitUntilExit()
      // The node is set up all the same, and the operator needs the tokens.
      guard process.terminationStatus == 0 else {
        _ = CleanExit.failure("warning: systemctl \(verb) apus has failed; run apus start --config \(config)")
        return
      }
    }
  }

  private func nextSteps(_ settings: NodeConfiguration, _ tokens: [JoinToken]) -> String {
    let member = Address(host: host, port: settings.rpcPort)
    let commands = tokens.map { "  APUS_JOIN_TOKEN=\($0.text) apus setup HOST --zone ZONE --join \(member)\n" }
    return """
      Within \(Self.tokenMinutes) minutes, run one of these on each other machine, with its name and its zone:

      \(commands.joined())
      To log in as the superuser, here or with a copy of these three files:

        export PGHOST=\(host) PGPORT=\(settings.sqlPort) PGUSER=apus PGDATABASE=apus PGSSLMODE=verify-full
        export PGSSLROOTCERT=\(directory.file("ca.crt")) PGSSLCERT=\(directory.file("client.apus.crt")) \
      PGSSLKEY=\(directory.file("client.apus.key"))

      When all nodes have joined, move \(directory.file("ca.key")) and client.apus.key to a safe place.
      """
  }
}
