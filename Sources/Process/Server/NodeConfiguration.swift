import Keys
import Logging
import Node
import Runtime
import Scheduling
import SessionState
import Tablet
import Tokens
import Transport
import Values
import WebAPI
import Yams

/// How an operator describes one node: by a YAML file, the environment and flags, in that order of rising strength.
///
/// `cluster/node.yaml` is a commented example of every key.
package struct NodeConfiguration: Sendable, Equatable {
  package var node: UInt32 = 1
  /// Whether the number was given; a node that joins gets one otherwise.
  package var nodeIsGiven = false
  /// 32 hexadecimal digits, the same on every node of the cluster.
  package var cluster = String(repeating: "0", count: 31) + "1"
  package var cloud = "local"
  package var region = "local"
  package var zone = "a"
  package var dataDirectory = ".apus/node1"
  package var sqlHost = "127.0.0.1"
  package var sqlPort = 5433
  /// Empty: `sqlHost`.
  package var kvHost = ""
  /// 0 for none.
  package var kvPort = 0
  package var kvAdvertise = ""
  /// 0 for none.
  package var kvSentinelPort = 0
  package var kvSentinelAdvertise = ""
  package var kvMasterNames = ["mymaster", "apus"]
  package var api = APISettings()
  package var tokens = TokenSettings()
  package var rpcHost = "127.0.0.1"
  package var rpcPort = 7433
  package var httpHost = "127.0.0.1"
  package var httpPort = 8433
  /// Where others reach each of the three ports, as `host` or `host:port`. Empty: where the node listens.
  package var sqlAdvertise = ""
  package var rpcAdvertise = ""
  package var httpAdvertise = ""
  /// Every node of the cluster, as `number=host:port`, this one included. Empty: this node alone.
  package var members: [String] = []
  /// The node port of a node of a running cluster, as `host:port`: this one joins it. Without security its SQL port on loopback
  /// does, too. Empty: `members` says who belongs.
  package var join = ""
  /// What `apus cert token` has printed.
  package var joinToken = ""
  /// The directory with the node's certificates. Empty: the node has no security, unless it has joined with a token.
  package var certificates = ""
  /// Files of a secure node; empty for none.
  package var hostRules = ""
  package var adminPasswordFile = ""
  /// A key's file, `exec:` and a command, or `none`. Empty: the node's files are plain.
  package var encryptionKey = ""
  package var previousEncryptionKey = ""
  /// Whether a secure node refuses nodes without TLS.
  package var requiresNodeTLS = true
  /// Further names by which browsers and tools reach the HTTP port.
  package var httpNames: [String] = []
  /// Whether `node`, `cluster` and `members` came from the cluster, when this node joined it.
  package var hasJoined = false
  /// How long messages to other nodes wait before they leave, as `number=milliseconds`: to imitate distances.
  package var linkDelays: [String] = []
  package var replicationFactor = 3
  /// How long a node may be silent before others get its replicas, in seconds.
  package var nodeDeadAfterSeconds = 900
  /// How far the clocks of two nodes may be apart, in milliseconds.
  package var maxClockSkewMilliseconds = 500
  /// Event loops; 0 stands for one on each core.
  package var loops = 0
  /// The loops of a node that shares this machine's cores with others.
  package static func loops(amongNodes count: Int) -> Int { min(64, max(1, ProcessFacts.coreCount / count)) }
  package var logLevel = Logger.Level.info
  package var logFormat = LogFormat.text
  /// Statements that take so long are logged; negative for none.
  package var logMinDurationMilliseconds = -1
  package var dialectOfNewDatabases = Dialect.postgres15
  /// The URL of an OpenTelemetry collector; empty for none.
  package var traceEndpoint = ""
  package var traceSampleRate = 0.01
  /// Files for the requests to the collector; empty for none.
  package var traceHeadersFile = ""
  package var traceAuthorityFile = ""
  /// Memory for blocks of stored data that were read, in MiB; 0 stands for a quarter of `memoryMebibytes`, and at least 128.
  package var blockCacheMebibytes = 0
  /// Memory for the newest versions of rows that are read by key, in MiB; 0 for none.
  package var rowCacheMebibytes = 256
  /// Memory for all that clients and followers ask for, in MiB; 0 stands for a quarter of the machine's.
  package var memoryMebibytes = 0
  package var memoryBytesMax: Int { memoryMebibytes > 0 ? memoryMebibytes << 20 : ProcessFacts.memoryBytesMax / 4 }
  package var columnCacheMebibytes = -1
  /// Memory that one transaction's writes to one tablet take before they go to the disk, in MiB.
  package var transactionMebibytes = TabletSettings().spillBytes >> 20
  /// A tablet of this size is cut in two, in MiB; 0 for none.
  package var tabletSplitMebibytes = TabletSettings().splitBytes >> 20
  /// How long old row versions stay readable, and up to which age an open snapshot or a statement keeps them, in seconds.
  package var historyWindowSeconds = Int(TabletSettings().historyMicroseconds / 1_000_000)
  package var historyHoldMaxSeconds = Int(TabletSettings().historyHoldMicroseconds / 1_000_000)
  /// Small neighbours without requests are merged if they have no more together, in MiB; 0 for none.
  package var tabletMergeMebibytes = TabletSettings().mergeBytes >> 20
  /// What the node sends and fetches of checkpoints in a second, in MiB.
  package var copyMebibytesPerSecond = TabletSettings().copyBytesPerSecond >> 20
  /// Between two passes over all stores that look for damage, in seconds.
  package var scrubIntervalSeconds = TabletSettings().scrubTicks.later / TabletSettings().ticksPerSecond
  /// Clients at once.
  package var connectionsMax = 10_000
  package var admissionQueueMax = Scheduler.standardQueueLengthMax

  package init() {}
}

/// A setting that cannot be used: which, where from, why.
package struct ConfigurationError: Error, Equatable, CustomStringConvertible {
  package var description: String
  package init(_ description: String) { self.description = description }
}

extension NodeConfiguration {
  /// One key of the configuration: how it is named everywhere, and how its text becomes a value.
  struct Key: Sendable {
    /// As in the file; `APUS_` and upper case in the environment, hyphens in flags.
    var name: String
    var help: String
    var set: @Sendable (inout NodeConfiguration, String) throws(ConfigurationError) -> Void
  }

  static let keys: [Key] = [
    // As much as a process id has room for (`ProcessID`).
    number("node", "This node's number, its own in the cluster.", 1...2047) {
      $0.node = UInt32($1)
      $0.nodeIsGiven = true
    },
    text("cluster", "The cluster's id: 32 hexadecimal digits, the same on all nodes.") { $0.cluster = $1 },
    text("cloud", "Where the node is, for placement rules.") { $0.cloud = $1 },
    text("region", "Where the node is, for placement rules.") { $0.region = $1 },
    text("zone", "Where the node is; replicas of a tablet are kept in different zones.") { $0.zone = $1 },
    text("data_directory", "Where the node keeps its data.") { $0.dataDirectory = $1 },
    text("sql_host", "The address for SQL clients.") { $0.sqlHost = Address.host($1) },
    number("sql_port", "The port for SQL clients.", 1...65535) { $0.sqlPort = $1 },
    optional("kv_host", "The address for Redis clients, if not sql_host.") { $0.kvHost = Address.host($1) },
    number("kv_port", "The port for Redis clients; 0 for none.", 0...65535) { $0.kvPort = $1 },
    optional("kv_advertise", "Where Sentinel's clients reach kv_port, as host or host:port.") { $0.kvAdvertise = $1 },
    number("kv_sentinel_port", "A port that says it is a Redis Sentinel; 0 for none.", 0...65535) {
      $0.kvSentinelPort = $1
    },
    optional("kv_sentinel_advertise", "Where clients reach kv_sentinel_port, as host or host:port.") {
      $0.kvSentinelAdvertise = $1
    },
    optional("kv_master_names", "The masters that Sentinel's clients may ask for, with commas between them.") {
      $0.kvMasterNames = $1.split { $0 == "," || $0.isWhitespace }.map(String.init)
    },
    optional("api_host", "The address of the API over HTTP, if not sql_host.") { $0.api.host = Address.host($1) },
    number("api_port", "The port of the API over HTTP; 0 for none.", 0...65535) { $0.api.port = $1 },
    text("api_database", "The database of the API's REST requests and live changes.") { $0.api.database = $1 },
    text("api_schemas", "The schemas that REST requests may name, with commas; the first is the default.") {
      $0.api.schemas = items(of: $1)
    },
    optional("api_origins", "The origins whose pages may use the API, as https://app.example, with commas; * for all.")
    {
      $0.api.origins = items(of: $1.lowercased())
    },
    number("api_requests_per_second", "Requests to the API from one address.", 1...10_000_000) {
      $0.api.requestsPerSecondMax = $1
    },
    optional("jwt_keys", "Files and HTTPS addresses with the keys of tokens, with commas.") {
      $0.tokens.keys = $1.split(separator: ",").map { String($0.trimmingPrefix(" ")) }
    },
    optional("jwt_ca_file", "The authorities of those addresses' certificates, in place of the system's.") {
      $0.tokens.authorities = $1.isEmpty ? nil : $1
    },
    optional("jwt_issuer", "What a token's iss has to be; several with commas.") { $0.tokens.issuers = items(of: $1) },
    optional("jwt_audience", "What a token's aud has to be; several with commas.") {
      $0.tokens.audiences = items(of: $1)
    },
    text("jwt_role_claim", "The claim of a token that names its role.") { $0.tokens.roleClaim = $1 },
    text("rpc_host", "The address for other nodes.") { $0.rpcHost = Address.host($1) },
    number("rpc_port", "The port for other nodes.", 1...65535) { $0.rpcPort = $1 },
    text("http_host", "The address for /livez, /readyz, /metrics and /status.") { $0.httpHost = Address.host($1) },
    number("http_port", "The port for /livez, /readyz, /metrics and /status.", 1...65535) { $0.httpPort = $1 },
    optional("sql_advertise", "Where clients reach sql_port, as host or host:port, if not at sql_host.") {
      $0.sqlAdvertise = $1
    },
    optional("rpc_advertise", "Where other nodes reach rpc_port, as host or host:port, if not at rpc_host.") {
      $0.rpcAdvertise = $1
    },
    optional("http_advertise", "Where operators reach http_port, as host or host:port, if not at http_host.") {
      $0.httpAdvertise = $1
    },
    optional("members", "All nodes, as 1=host:port,2=host:port,….") { $0.members = items(of: $1) },
    optional("join", "A running cluster that this node joins: host:rpc_port of one of its nodes.") { $0.join = $1 },
    optional("join_token", "For joining a secure cluster: what apus cert token has printed.") { $0.joinToken = $1 },
    optional("certificates", "The directory with the node's certificates; it makes the node secure.") {
      $0.certificates = $1
    },
    optional("host_rules", "A file in the form of pg_hba.conf; without one, TLS and a password or certificate.") {
      $0.hostRules = $1
    },
    optional("admin_password_file", "A file whose first line is the password of the superuser apus.") {
      $0.adminPasswordFile = $1
    },
    optional(
      "encryption_key", "Encrypts the node's files: a key's file, or exec:COMMAND that prints it; none decrypts."
    ) {
      $0.encryptionKey = $1
    },
    optional("previous_encryption_key", "The key that the files have until encryption_key takes its place.") {
      $0.previousEncryptionKey = $1
    },
    Key(name: "rpc_tls", help: "required, or optional while a running cluster is made secure.") {
      configuration, value throws(ConfigurationError) in
      guard value == "required" || value == "optional" else {
        throw ConfigurationError("rpc_tls is \"\(value)\"; it must be required or optional")
      }
      configuration.requiresNodeTLS = value == "required"
    },
    optional("http_names", "Further host names that requests to http_port may have, with commas.") {
      $0.httpNames = items(of: $1)
    },
    optional("link_delays_ms", "Messages to other nodes wait for this long, as 2=40,3=40: to imitate distances.") {
      $0.linkDelays = items(of: $1)
    },
    number("replication_factor", "Replicas of each tablet: 1, 3, 5 or 7.", 1...7) { $0.replicationFactor = $1 },
    number("node_dead_after", "Seconds of silence after which a node's replicas are replaced.", 5...604_800) {
      $0.nodeDeadAfterSeconds = $1
    },
    number("max_clock_skew_ms", "How far the clocks of two nodes may be apart.", 1...60_000) {
      $0.maxClockSkewMilliseconds = $1
    },
    number("loops", "Event loops, and threads for queries; 0 for one on each core.", 0...64) { $0.loops = $1 },
    Key(name: "log_level", help: "\(logLevels).") { configuration, value throws(ConfigurationError) in
      let name = value.lowercased()
      guard let level = name == "warn" ? .warning : Logger.Level(rawValue: name) else {
        throw ConfigurationError("log_level is \"\(value)\"; it must be \(logLevels)")
      }
      configuration.logLevel = level
    },
    Key(name: "log_format", help: "text or json.") { configuration, value throws(ConfigurationError) in
      guard let format = LogFormat(rawValue: value.lowercased()) else {
        throw ConfigurationError("log_format is \"\(value)\"; it must be text or json")
      }
      configuration.logFormat = format
    },
    Key(name: "log_min_duration_statement", help: "Log statements that take so long, as 250ms or 2s; -1 for none.") {
      configuration, value throws(ConfigurationError) in
      var settings = Settings(user: "", connectionsMax: 1)
      guard (try? settings.start("log_min_duration_statement", value)) != nil else {
        throw ConfigurationError("log_min_duration_statement is \"\(value)\"; it must be a time, as 250ms or 2s, or -1")
      }
      configuration.logMinDurationMilliseconds = settings.logMinDurationMilliseconds
    },
    Key(name: "postgres_version", help: "The dialect of the databases that are created through this node: 15 or 18.") {
      configuration, value throws(ConfigurationError) in
      guard let dialect = Dialect(named: value) else {
        throw ConfigurationError("postgres_version is \"\(value)\"; it must be 15 or 18")
      }
      configuration.dialectOfNewDatabases = dialect
    },
    optional("trace_endpoint", "The URL of a collector that takes traces as OTLP over HTTP.") { $0.traceEndpoint = $1 },
    Key(name: "trace_sample_rate", help: "The share of transactions without a traceparent that are traced, 0 to 1.") {
      configuration, value throws(ConfigurationError) in
      guard let rate = Double(value), (0...1).contains(rate) else {
        throw ConfigurationError("trace_sample_rate is \"\(value)\"; it must be a number from 0 to 1")
      }
      configuration.traceSampleRate = rate
    },
    optional("trace_headers_file", "A file with headers for the collector, one Name: value a line.") {
      $0.traceHeadersFile = $1
    },
    optional("trace_ca_file", "The authorities of the collector's certificate, in place of the system's.") {
      $0.traceAuthorityFile = $1
    },
    number(
      "block_cache_mib",
      "Memory for stored blocks that were read, in MiB; 0 for a quarter of memory_mib, and at least 128.", 0...1_048_576
    ) {
      $0.blockCacheMebibytes = $1
    },
    number("row_cache_mib", "Memory for rows that are read by key, in MiB; 0 for none.", 0...1_048_576) {
      $0.rowCacheMebibytes = $1
    },
    number(
      "column_cache_mib",
      "Memory for columns that are scanned often, in MiB; 0 for none, -1 for an eighth of the machine's.",
      -1...16_777_216
    ) { $0.columnCacheMebibytes = $1 },
    number(
      "memory_mib", "Memory for what clients and followers ask for, in MiB; 0 stands for a quarter of the machine's.",
      0...16_777_216
    ) { $0.memoryMebibytes = $1 },
    number(
      "transaction_mib", "Memory for what one transaction writes to one tablet; beyond it goes to the disk, in MiB.",
      1...65_536
    ) { $0.transactionMebibytes = $1 },
    number("tablet_split_mib", "A tablet of this size on the disk is cut in two, in MiB; 0 for none.", 0...1_048_576) {
      $0.tabletSplitMebibytes = $1
    },
    number("history_window", "Seconds for which old row versions stay readable.", 5...2_592_000) {
      $0.historyWindowSeconds = $1
    },
    number("history_hold_max", "Seconds for which an open snapshot or a statement keeps them.", 0...31_536_000) {
      $0.historyHoldMaxSeconds = $1
    },
    number(
      "tablet_merge_mib",
      "Quiet neighbouring tablets are merged if two have no more together, in MiB; 0 for none.",
      0...16
    ) { $0.tabletMergeMebibytes = $1 },
    number("copy_mib_per_second", "What the node sends and fetches of data for new replicas.", 1...65_536) {
      $0.copyMebibytesPerSecond = $1
    },
    number("scrub_interval", "Seconds between two passes over all stores that look for damage.", 1...31_536_000) {
      $0.scrubIntervalSeconds = $1
    },
    number("connections_max", "SQL clients at once, and as many Redis clients.", 1...1_000_000) {
      $0.connectionsMax = $1
    },
    number("admission_queue_max", "Statements of one database that may wait on an overloaded node.", 1...1_000_000) {
      $0.admissionQueueMax = $1
    },
  ]

  private static let logLevels = "trace, debug, info, notice, warning, error or critical"

  private static func items(of list: String) -> [String] {
    list.filter { !$0.isWhitespace }.split(separator: ",").map(String.init)
  }

  /// Text that is empty by default.
  private static func optional(
    _ name: String, _ help: String, _ set: @escaping @Sendable (inout NodeConfiguration, String) -> Void
  ) -> Key {
    Key(name: name, help: help) { set(&$0, $1) }
  }

  private static func text(
    _ name: String, _ help: String, _ set: @escaping @Sendable (inout NodeConfiguration, String) -> Void
  ) -> Key {
    Key(name: name, help: help) { configuration, value throws(ConfigurationError) in
      guard !value.isEmpty else { throw ConfigurationError("\(name) is empty") }
      set(&configuration, value)
    }
  }

  private static func number(
    _ name: String, _ help: String, _ range: ClosedRange<Int>,
    _ set: @escaping @Sendable (inout NodeConfiguration, Int) -> Void
  ) -> Key {
    Key(name: name, help: help) { configuration, value throws(ConfigurationError) in
      guard let number = Int(value), range.contains(number) else {
        throw ConfigurationError(
          "\(name) is \"\(value)\"; it must be a whole number from \(range.lowerBound) to \(range.upperBound)")
      }
      set(&configuration, number)
    }
  }

  /// Puts the sources together: defaults, then the file, the environment, and flags.
  /// - Parameters:
  ///   - file: the text of a YAML file, and its name for messages.
  ///   - environment: all variables; only those that begin with `APUS_` and name a key count.
  ///   - flags: key to value.
  package static func load(
    file: (name: String, text: String)?, environment: [String: String], flags: [String: String]
  ) throws(ConfigurationError) -> NodeConfiguration {
    var configuration = NodeConfiguration()
    if let file { try configuration.apply(yaml: file.text, named: file.name) }
    for key in keys {
      if let value = environment["APUS_" + key.name.uppercased()] {
        try configuration.apply(key, value, from: "environment variable APUS_\(key.name.uppercased())")
      }
    }
    for key in keys {
      if let value = flags[key.name] {
        try configuration.apply(key, value, from: "flag --\(key.name.replacing("_", with: "-"))")
      }
    }
    try configuration.check()
    return configuration
  }

  private mutating func apply(_ key: Key, _ value: String, from source: String) throws(ConfigurationError) {
    do throws(ConfigurationError) {
      try key.set(&self, value)
    } catch {
      throw ConfigurationError("\(source): \(error)")
    }
  }

  private mutating func apply(yaml text: String, named name: String) throws(ConfigurationError) {
    guard let node = try YAMLReader(name: name).document(in: text) else { return }
    guard let mapping = node.mapping else { throw ConfigurationError("\(name): a list of `key: value` is expected") }
    for (keyNode, valueNode) in mapping {
      let line = keyNode.mark.map { ", line \($0.line)" } ?? ""
      guard let keyName = keyNode.scalar?.string, let key = Self.keys.first(where: { $0.name == keyName }) else {
        let known = Self.keys.map(\.name).joined(separator: ", ")
        throw ConfigurationError(
          "\(name)\(line): there is no setting \"\(keyNode.scalar?.string ?? "?")\". The settings are: \(known)")
      }
      let value: String
      if let sequence = valueNode.sequence, sequence.allSatisfy({ $0.scalar != nil }) {
        value = sequence.compactMap { $0.scalar?.string }.joined(separator: ",")
      } else if let scalar = valueNode.scalar {
        value = valueNode.null == nil ? scalar.string : ""
      } else {
        throw ConfigurationError("\(name)\(line): \(keyName) must be a value or a list of values")
      }
      try apply(key, value, from: "\(name)\(line)")
    }
  }

  private func check() throws(ConfigurationError) {
    guard clusterID != nil else {
      throw ConfigurationError("cluster is \"\(cluster)\"; it must be 32 hexadecimal digits")
    }
    guard replicationFactor % 2 == 1 else {
      throw ConfigurationError(
        "replication_factor is \(replicationFactor); an even number survives no more failures than the odd one below it"
      )
    }
    if !join.isEmpty {
      guard Address(join) != nil else { throw ConfigurationError("join is \"\(join)\"; host:port is expected") }
      guard members.isEmpty else {
        throw ConfigurationError("members and join are both set; a node that joins gets the members from the cluster")
      }
    } else if try memberAddresses()[NodeID(node)] == nil {
      throw ConfigurationError("members does not list this node, number \(node)")
    }
    guard joinToken.isEmpty || !join.isEmpty else { throw ConfigurationError("join_token is set, and join is not") }
    guard previousEncryptionKey.isEmpty || !encryptionKey.isEmpty else {
      throw ConfigurationError("previous_encryption_key is set, and encryption_key is not; to decrypt, set it to none")
    }
    _ = try linkDelaysNanoseconds()
    guard kvSentinelPort == 0 || kvPort != 0 else {
      throw ConfigurationError("kv_sentinel_port is set, and kv_port is not; a sentinel names that port as its master")
    }
    guard !api.schemas.isEmpty else { throw ConfigurationError("api_schemas names no schema") }
    if let origin = api.origins.first(where: { $0 != "*" && $0.wholeMatch(of: /[a-z][a-z0-9+.-]*:\/\/[^\/*]+/) == nil })
    {
      throw ConfigurationError(
        "api_origins has \"\(origin)\"; an origin is as https://app.example:8443, without a path")
    }
    let advertised = [
      ("sql", sqlAdvertise), ("rpc", rpcAdvertise), ("http", httpAdvertise), ("kv", kvAdvertise),
      ("kv_sentinel", kvSentinelAdvertise),
    ]
    for (name, text) in advertised where !text.isEmpty {
      guard Self.address(text, port: 1)?.isWildcard == false else {
        throw ConfigurationError(
          "\(name)_advertise is \"\(text)\"; a host or host:port is expected, at which others reach this node")
      }
    }
  }

  /// `host:port`, or a host alone with this port; nil for other text, and for none.
  private static func address(_ text: String, port: Int) -> Address? {
    let colons = text.count { $0 == ":" }
    let hasPort = text.hasPrefix("[") ? !text.hasSuffix("]") : colons == 1
    return Address(hasPort ? text : "\(text):\(port)")
  }

  /// What the node tells the cluster of its three ports.
  /// - Parameter listed: its own entry of `members`. That of a node that has joined is as old as its data directory.
  package func advertisedAddresses(listedAs listed: Address?) -> (sql: Address, rpc: Address, http: Address) {
    var own = Address(host: rpcHost, port: rpcPort)
    if let listed, !hasJoined { own = listed }
    if let listed, own.isWildcard { own.host = listed.host }
    return (
      Self.address(sqlAdvertise, port: sqlPort) ?? Address(host: sqlHost, port: sqlPort),
      Self.address(rpcAdvertise, port: rpcPort) ?? own,
      Self.address(httpAdvertise, port: httpPort) ?? Address(host: httpHost, port: httpPort)
    )
  }

  /// What the node tells Sentinel's clients: `kv_advertise`, or else the first of its hosts that is no wildcard.
  package func advertisedKeyValueAddress(sql: Address, rpc: Address) -> Address {
    let known = [kvHost, sql.host].map { Address(host: $0, port: kvPort) }.first { !$0.host.isEmpty && !$0.isWildcard }
    return Self.address(kvAdvertise, port: kvPort) ?? known ?? Address(host: rpc.host, port: kvPort)
  }

  /// What other sentinels say of this one: `kv_sentinel_advertise`, or else the host that the node names for `kv_port`.
  package func advertisedSentinelAddress(beside master: Address) -> Address {
    Self.address(kvSentinelAdvertise, port: kvSentinelPort) ?? Address(host: master.host, port: kvSentinelPort)
  }

  package var clusterID: ClusterID? {
    guard cluster.utf8.count == 32, let high = UInt64(cluster.prefix(16), radix: 16),
      let low = UInt64(cluster.suffix(16), radix: 16)
    else { return nil }
    return ClusterID(high: high, low: low)
  }

  package func memberAddresses() throws(ConfigurationError) -> [NodeID: Address] {
    if members.isEmpty { return [NodeID(node): Address(host: rpcHost, port: rpcPort)] }
    var addresses: [NodeID: Address] = [:]
    for member in members {
      guard let equals = member.firstIndex(of: "="), let number = UInt32(member[..<equals]), number > 0,
        let address = Address(member[equals...].dropFirst())
      else { throw ConfigurationError("members has \"\(member)\"; each member is number=host:port") }
      guard addresses.updateValue(address, forKey: NodeID(number)) == nil else {
        throw ConfigurationError("members lists node \(number) twice")
      }
    }
    return addresses
  }

  package func linkDelaysNanoseconds() throws(ConfigurationError) -> [NodeID: UInt64] {
    var delays: [NodeID: UInt64] = [:]
    for delay in linkDelays {
      let parts = delay.split(separator: "=", omittingEmptySubsequences: false)
      guard parts.count == 2, let number = UInt32(parts[0]), let milliseconds = UInt64(parts[1]), milliseconds <= 1000
      else { throw ConfigurationError("link_delays_ms has \"\(delay)\"; each is number=milliseconds, up to 1000") }
      delays[NodeID(number)] = milliseconds * 1_000_000
    }
    return delays
  }

  /// The flags of `apus start`: name and help.
  package static var flagHelp: [(name: String, help: String)] { keys.map { ($0.name, $0.help) } }
}
