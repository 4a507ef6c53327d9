import ArgumentParser
import Encryption
import Foundation
import Logging
import Mutants
import Node
import Runtime
import Server
import Spatial

/// `apus start`: runs one node in the foreground until SIGTERM or SIGINT.
struct StartCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "start",
    abstract: "Run one node, in the foreground.",
    discussion: """
      Settings come from a YAML file, the environment and --set, each stronger than the one before. In the environment a \
      setting is APUS_ and its name in upper case.

      Settings:
      \(NodeConfiguration.flagHelp.map { "  \($0.name): \($0.help)" }.joined(separator: "\n"))
      """)

  @Option(name: .long, help: "A YAML file with settings.")
  var config: String?

  @Option(name: .long, help: ArgumentHelp("One setting; may be given again.", valueName: "name=value"))
  var set: [String] = []

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Join a running cluster: host:rpc_port of one of its nodes. The data directory remembers it.",
      valueName: "host:port"))
  var join: String?

  @Flag(name: .long, help: "Check the settings, print them and exit.")
  var check = false

  func run() async throws {
    // Joining and replaying the log can take long. A node has no clients until then, and recovers as after a kill.
    TerminationSignal.exitUntilAwaited()
    var configuration = try load()
    let directory = URL(fileURLWithPath: configuration.dataDirectory).standardizedFileURL.path
    if check {
      do {
        let keys = try configuration.directoryKeys(for: directory)
        if let weakness = keys?.source?.weakness(for: directory) { say("warning: \(weakness)") }
        if configuration.joinToken.isEmpty { _ = try configuration.securityFiles() }
        try configuration.checkTraceSettings()
      } catch {
        throw CleanExit.failure("error: \(error)")
      }
      let address = Address(host: configuration.sqlHost, port: configuration.sqlPort)
      say("the settings are good; node \(configuration.node) would serve SQL on \(address)")
      for name in configuration.faultSwitches { say("warning: a fault switch for tests is on: \(name)") }
      return
    }
    let (log, level) = (NodeLog(format: configuration.logFormat), configuration.logLevel)
    LoggingSystem.bootstrap { _ in log.handler(level: level) }
    PrivateFiles.restrictNew()
    FileDescriptors.raiseLimit()
    ShapeHelper.enable(memoryBytesMax: configuration.memoryBytesMax)
    Thread.detachNewThread { HugePage.keepCollapsing() }
    Thread.detachNewThread { FreeMemory.keepReleasing() }
    if configuration.certificateDirectory != nil {
      // Operators send this after they have replaced a certificate; the node notices that by itself.
      signal(SIGHUP, SIG_IGN)
    }
    if configuration.certificateDirectory != nil || !["", DirectoryKeys.off].contains(configuration.encryptionKey) {
      // A core dump would hold keys and rows.
      var none = rlimit()
      setrlimit(Int32(RLIMIT_CORE.rawValue), &none)
    }
    do {
      var logger = Logger(label: "apus")
      try PrivateFiles.restrict(dataDirectory: directory)
      // Before the node joins a cluster, which would then wait for it.
      let keys = try configuration.directoryKeys(for: directory)
      if let weakness = keys?.source?.weakness(for: directory) { logger.warning("\(weakness)") }
      let mark = configuration.certificateDirectory.map { FounderMark(inCertificates: $0.path) }
      try mark?.requireData(in: directory, configuration)
      try configuration.checkTraceSettings()
      try await Joining(directory: directory).complete(&configuration, logger: logger)
      logger[metadataKey: "node"] = "\(configuration.node)"
      let node = try await ApusNode.start(
        configuration, absoluteDataDirectory: directory, keys: keys, logger: logger, log: log, build: Apus.version,
        sourceLink: { SQLSourceLink($0, runtime: $1) })
      mark?.noteStart()
      await TerminationSignal.wait()
      logger.notice("stopping")
      await node.stop()
      log.flush()
    } catch  where error is NodeStartError || error is EncryptionError {
      end("\(error)", log, configuration.logFormat)
    } catch {
      end("the node cannot start: \(error)", log, configuration.logFormat)
    }
  }

  /// Some of the node's threads may run already. `exit` would take away what they use; to end at once is as safe as a kill.
  private func end(_ message: String, _ log: NodeLog, _ format: LogFormat) -> Never {
    log.flush()
    switch format {
    case .text: _ = CleanExit.failure("error: \(message)")
    case .json: Logger(label: "apus").critical("\(message)")
    }
    if !Rule.endsFailedStartsCleanly.holds { abort() }
    _exit(ExitCode.failure.rawValue)
  }

  private func load() throws -> NodeConfiguration {
    var file: (name: String, text: String)?
    if let config {
      do {
        file = (config, try TextFile.read(config))
      } catch {
        throw ValidationError("\(error)")
      }
    }
    var flags: [String: String] = [:]
    let known = Set(NodeConfiguration.flagHelp.map(\.name))
    for item in set {
      let pair = item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard pair.count == 2 else { throw ValidationError("--set \(item): name=value is expected") }
      let name = String(pair[0].replacing("-", with: "_"))
      guard known.contains(name) else {
        throw ValidationError("--set \(item): there is no setting \"\(name)\"; see apus help start")
      }
      flags[name] = String(pair[1])
    }
    if let join { flags["join"] = join }
    do {
      return try NodeConfiguration.load(file: file, environment: ProcessInfo.processInfo.environment, flags: flags)
    } catch {
      throw ValidationError("\(error)")
    }
  }
}

/// A message for standard error and exit status 1, without the usage text.
enum CleanExit {
  static func failure(_ message: String) -> ExitCode {
    Output.complain(message)
    return .failure
  }
}
