import ArgumentParser
import Foundation
import Runtime
import Security
import Server

/// `apus cert`: the authority of a cluster, and what it signs. No command needs a running node.
struct CertCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cert", abstract: "Make an authority, certificates for nodes and clients, and tokens for joining.",
    subcommands: [NewAuthority.self, Node.self, Client.self, Token.self, Revoke.self, List.self])

  struct Source: ParsableArguments {
    @Option(name: .long, help: "The directory with ca.crt and ca.key.") var dir: String

    func use(_ body: (CertificateDirectory) throws -> Void) throws {
      do {
        try body(CertificateDirectory(dir))
      } catch let error as SecurityError {
        throw CleanExit.failure("error: \(error)")
      }
    }

    /// Issues a certificate for a new key, and writes both beside a copy of `ca.crt`.
    func issue(_ name: String, to out: String, _ sign: (Authority, Key) throws -> Certificate) throws {
      try use { directory in
        let (key, target) = (try Key.generate(), CertificateDirectory(out))
        let authority = try directory.authority()
        let certificate = try sign(authority, key)
        try target.save(
          [certificate] + authority.chain, key, as: name, authorities: try SecretFile.require(directory.file("ca.crt")))
        say("\(target.file(name)).crt is valid until \(CertCommand.day(certificate.expiry))")
      }
    }
  }

  struct NewAuthority: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "authority", abstract: "Make ca.crt and ca.key.")

    @OptionGroup var source: Source
    @Option(help: "How long it is valid.", transform: CertCommand.days) var days = Authority.defaultDays.authority
    @Flag(help: "Replace ca.key. The earlier authority stays in ca.crt, behind the new one.") var renew = false

    func run() throws {
      try source.use { directory in
        guard renew || !directory.has("ca.crt") && !directory.has("ca.key") else {
          throw SecurityError("\(directory.path) has an authority\nhint: --renew makes another one beside it")
        }
        let authority = try Authority.create(days: days)
        try directory.save(authority)
        say("\(directory.file("ca.crt")) is valid until \(CertCommand.day(authority.certificate.expiry))")
      }
    }
  }

  struct Node: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Make node.crt and node.key for one node.")

    @Argument(help: "The node's number.") var number: UInt32
    @Argument(help: "The names and addresses by which clients reach it; loopback is added.") var hosts: [String] = []
    @OptionGroup var source: Source
    @Option(help: "Where the files go: the node's setting `certificates`.") var out: String
    @Option(help: "The node's setting `cluster`.") var cluster = NodeConfiguration().cluster
    @Option(help: "How long it is valid.", transform: CertCommand.days) var days = Authority.defaultDays.node

    func validate() throws {
      guard (1...2047).contains(number) else { throw ValidationError("a node's number is 1 to 2047") }
      guard cluster.wholeMatch(of: /[0-9a-fA-F]{32}/) != nil else {
        throw ValidationError("--cluster must be 32 hexadecimal digits")
      }
    }

    func run() throws {
      try source.issue("node", to: out) {
        try $0.issue(
          node: CertifiedNode(cluster: cluster.lowercased(), number: number), hosts: hosts, for: $1, days: days)
      }
    }
  }

  struct Client: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Make client.ROLE.crt and client.ROLE.key for one role.")

    @Argument(help: "The role that logs in with it.") var role: String
    @OptionGroup var source: Source
    @Option(help: "Where the files go. (default: beside ca.crt)") var out: String?
    @Option(help: "How long it is valid.", transform: CertCommand.days) var days = Authority.defaultDays.client

    func run() throws {
      try source.issue("client.\(role.replacing("/", with: "_"))", to: out ?? source.dir) {
        try $0.issue(client: role, for: $1, days: days)
      }
    }
  }

  struct Token: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print a token with which one new node joins.",
      discussion: """
        Run it on the directory of a node that has ca.key. The new node asks that node, and gets its certificate from it: \
        APUS_JOIN_TOKEN=… apus start --join HOST:7433
        """)

    @OptionGroup var source: Source
    @Option(help: "How long it can be used.") var minutes: UInt16 = 60

    func run() throws {
      try source.use { directory in
        guard let node = try directory.certificates("node.crt")[0].node else {
          throw SecurityError("\(directory.file("node.crt")) names no cluster")
        }
        let expiry = UInt64(Date().timeIntervalSince1970) + UInt64(minutes) * 60
        say(try JoinToken(by: try directory.authority(), cluster: node.cluster, expiry: expiry).text)
      }
    }
  }

  struct Revoke: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Add a certificate to ca.crl, which every node then needs.")

    @Argument(help: "The certificate's file.") var file: String
    @OptionGroup var source: Source

    func run() throws {
      try source.use { directory in
        let (revoked, path) = (
          try Certificate.read(pem: try SecretFile.require(file), from: file)[0], directory.file("ca.crl")
        )
        try SecretFile.write(try directory.authority().revoke(revoked, in: try SecretFile.read(path) ?? []), to: path)
        say("\(path) lists it; copy that file into the certificate directory of every node")
      }
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Show the certificates of a directory.")

    @OptionGroup var source: Source

    func run() throws {
      try source.use { directory in
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: directory.path) else {
          throw SecurityError("\(directory.path) is no directory that can be read")
        }
        let rows = try names.sorted().filter { $0.hasSuffix(".crt") }.flatMap { name in
          try directory.certificates(name).map {
            [name, $0.node?.description ?? $0.commonName ?? "", CertCommand.day($0.expiry)]
          }
        }
        say(StatusText.table(["file", "for", "valid until"], rows), terminator: "")
      }
    }
  }

  private static func days(_ text: String) throws -> Int {
    guard let days = Int(text), (1...36_500).contains(days) else {
      throw ValidationError("1 to 36500 days are expected")
    }
    return days
  }

  private static func day(_ seconds: Int64) -> String {
    Date(timeIntervalSince1970: TimeInterval(seconds)).formatted(.iso8601.year().month().day())
  }
}
