import ArgumentParser
import BackupFiles
import Backups
import Encryption
import Foundation
import Keys
import Logging
import Node
import Runtime
import Schema
import Storage
import Transport
import Values

/// `apus recover`: a new cluster from the data directories that are left of one whose majority is lost.
struct RecoverCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover",
    abstract: "Make a working cluster from the nodes that are left after a majority is lost for good.",
    discussion: """
      Stop the nodes that are left, and bring their data directories to one machine. The command says what survives, and asks. Then \
      it writes the first node of a new cluster, which refuses all nodes of the old one. It only reads the old directories.
      """)

  @Argument(help: "The data directories of the nodes that are left.") var directories: [String]
  @Option(help: "The data directory of the new node. It must not exist.") var into: String?
  @Option(
    help: ArgumentHelp(
      "The encryption_key of a node; may be given again. The first one encrypts the new node. (default: APUS_ENCRYPTION_KEY)",
      valueName: "file or exec:command"))
  var encryptionKey: [String] = []
  @Flag(help: "Do not ask.") var yes = false

  func run() async throws {
    let target = into.map { URL(fileURLWithPath: $0).standardized.path }
    if let target, FileManager.default.fileExists(atPath: target) {
      throw ValidationError("\(target) exists; --into names a new directory")
    }
    PrivateFiles.restrictNew()
    FileDescriptors.raiseLimit()
    let runtime = RealRuntime.make(loops: 1)
    do {
      let keys = try readKeys(runtime.files)
      let copies = try ScratchCopies(
        of: directories.map { URL(fileURLWithPath: $0).standardized.path },
        in: target.map { URL(fileURLWithPath: $0).deletingLastPathComponent() }
          ?? FileManager.default.temporaryDirectory)
      defer { copies.remove() }
      let salvage = try await Salvage(
        directories: copies.directories, runtime: runtime, engine: engine(with: keys), logCipher: keys)
      defer { salvage.close() }
      show(salvage.report)
      guard let target else { return say("\nNothing is changed. Give --into DIRECTORY to make the new cluster.") }
      if !yes {
        say("\nMake a new cluster of this in \(target)? Type yes:")
        guard readLine()?.trimmingCharacters(in: .whitespacesAndNewlines) == "yes" else {
          throw CleanExit.failure("Nothing is changed.")
        }
      }
      try await write(salvage, to: target, runtime)
    } catch let exit as ExitCode {
      throw exit
    } catch let error as EncryptionError {
      throw CleanExit.failure("error: \(error)")
    } catch {
      let error = SQLError(wrapping: error)
      throw CleanExit.failure(error.message, detail: error.detail, hint: error.hint)
    }
  }

  private var keySettings: [String] {
    let given =
      encryptionKey.isEmpty ? [ProcessInfo.processInfo.environment["APUS_ENCRYPTION_KEY"] ?? ""] : encryptionKey
    return given.filter { !$0.isEmpty && $0 != DirectoryKeys.off }
  }

  /// The file of the new node's key. A command may have a secret, so the settings in the new directory leave it out.
  private var keyFile: String? {
    keySettings.first.flatMap { KeySource($0, setting: "").path }.map { URL(fileURLWithPath: $0).standardized.path }
  }

  /// - Returns: the keys of all directories; nil where all are plain.
  private func readKeys(_ files: any FileSystem) throws -> FileKeys? {
    let keys = try keySettings.map { try KeySource($0, setting: "--encryption-key").read() }
    let rings = try directories.compactMap { directory -> KeyRing? in
      guard let sealed = try KeyRing.Sealed.read(in: directory, files: files) else {
        let identity = try NodeIdentityFile.read(from: directory, files: files)
        if identity?.isEncrypted == true { throw EncryptionError.missingRing(in: directory) }
        return nil
      }
      guard let ring = try keys.compactMap(sealed.open).first else {
        let given =
          keys.isEmpty ? "no key is given" : "the key is wrong: " + keys.map(\.fingerprint).joined(separator: ", ")
        throw EncryptionError(
          "\(directory) is encrypted under key \(sealed.fingerprint), and \(given)",
          hint: "Give each node's key with --encryption-key.")
      }
      try ring.requireKeys(of: directory, on: files)
      return ring
    }
    return FileKeys.forReading(rings)
  }

  private func engine(with keys: FileKeys?) -> RocksDBEngine {
    var settings = RocksDBEngine.Settings()
    settings.files = keys?.storeFiles ?? .plain
    return RocksDBEngine(settings)
  }

  private func show(_ report: Salvage.Report) {
    func list(_ nodes: [NodeID]) -> String {
      nodes.isEmpty ? "none" : nodes.map { "\($0.rawValue)" }.joined(separator: ", ")
    }
    say("Nodes that are left: \(list(report.survivors.map(\.id))). Lost: \(list(report.lostNodes)).")
    say("What survives: \(report.tableCount) table\(report.tableCount == 1 ? "" : "s"), as of \(report.time.utc).")
    if report.time < report.newest {
      say(
        "Left out: what was written up to \(report.newest.utc), since a replica lacks its part of a change of that time."
      )
    }
    if !report.lostNodes.isEmpty {
      say("May be lost: what the lost nodes acknowledged after that time, or just before it without these nodes.")
    }
    for loss in report.losses { say("Lost: \(loss).") }
  }

  /// The directory gets its name when it is complete.
  private func write(_ salvage: Salvage, to target: String, _ runtime: Runtime) async throws {
    guard let old = salvage.report.survivors.first else {
      throw NodeStartError("the catalog knows none of these nodes")
    }
    let (partial, files) = (target + ".partial", runtime.files)
    if files.exists(partial) {
      guard files.exists("\(partial)/apus.yaml") else { throw NodeStartError("\(partial) is in the way") }
      try files.removeTree(partial)
    }
    let cluster = ClusterID(high: runtime.random.next(), low: runtime.random.next())
    try FileManager.default.createDirectory(
      atPath: partial, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
    try files.replace("\(partial)/apus.yaml", with: Array(settings(of: old, in: cluster, at: target).utf8))
    let nowhere = Address(host: "127.0.0.1", port: 0)
    var configuration = NodeCoreConfiguration(
      node: old.id, cluster: cluster, cloud: old.cloud, region: old.region, zone: old.zone, dataDirectory: partial,
      listen: nowhere, advertise: Address(old.rpcAddress) ?? nowhere, sqlAddress: Address(old.sqlAddress) ?? nowhere,
      httpAddress: Address(old.httpAddress) ?? nowhere, members: [old.id: Address(old.rpcAddress) ?? nowhere])
    configuration.encryption = try DirectoryKeys(
      directory: partial, key: keySettings.first ?? "", previousKey: "", files: files, clock: runtime.clock)
    let engine = engine(with: configuration.encryption?.fileKeys)
    var logger = Logger(label: "apus")
    logger.logLevel = .critical
    let node = try await NodeCore.start(configuration, runtime: runtime, engine: engine, logger: logger) { reason in
      _ = CleanExit.failure("error: \(reason)")
      _exit(1)
    }
    while !node.readiness.isReady { await runtime.sleep(nanoseconds: 20_000_000) }
    let service = BackupService(
      on: node, settings: BackupService.Settings(), logger: logger, open: BackupAccess.opener(files: files))
    let outcome: RestoreOutcome
    do {
      outcome = try await service.restore(salvage)
    } catch {
      await node.stop()
      throw error
    }
    await node.stop()
    try giveToOwnerOfSurvivor(partial)
    try files.rename(partial, to: target)
    try files.syncDirectory(URL(fileURLWithPath: target).deletingLastPathComponent().path)
    outcome.show("recovered")
    let key = keySettings.isEmpty || keyFile != nil ? "" : " --set encryption_key=exec:COMMAND"
    say(
      """

      The new cluster \(cluster) has one node, which listens on this machine only, and has no certificates.
        1. Start it:        apus start --config \(target)/apus.yaml\(key)
        2. Check it:        apus check
        3. Add empty nodes: apus start --join HOST:RPC_PORT
        4. Set a backup schedule, with a new destination.
      """)
  }

  /// Root runs the command for the service's user, which has to open the files.
  private func giveToOwnerOfSurvivor(_ directory: String) throws {
    guard geteuid() == 0 else { return }
    let files = FileManager.default
    let owner = try files.attributesOfItem(atPath: "\(directories[0])/identity").filter {
      [.ownerAccountID, .groupOwnerAccountID].contains($0.key)
    }
    for path in try [""] + files.subpathsOfDirectory(atPath: directory) {
      try files.setAttributes(owner, ofItemAtPath: "\(directory)/\(path)")
    }
  }

  private func settings(of old: NodeDescriptor, in cluster: ClusterID, at directory: String) -> String {
    let ports = [("sql_port", old.sqlAddress), ("rpc_port", old.rpcAddress), ("http_port", old.httpAddress)]
    let keys = keyFile.map { [("encryption_key", $0)] } ?? []
    let texts =
      keys + [
        ("cluster", "\(cluster)"), ("cloud", old.cloud), ("region", old.region), ("zone", old.zone),
        ("data_directory", directory),
      ]
    return "# Written by apus recover; apus help start explains every setting.\nnode: \(old.id.rawValue)\n"
      + texts.map { "\($0): \(SQLText.literal($1))\n" }.joined()
      + ports.compactMap { name, address in Address(address).map { "\(name): \($0.port)\n" } }.joined()
  }
}
