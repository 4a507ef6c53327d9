import Foundation
import Keys
import Runtime
import Server
import Testing

@Suite("The settings of a node")
struct NodeConfigurationTests {
  private func load(_ text: String) throws(ConfigurationError) -> NodeConfiguration {
    try NodeConfiguration.load(file: ("f", text), environment: [:], flags: [:])
  }

  @Test("cluster/node.yaml has every setting with its default, however an editor has saved it")
  func example() throws {
    let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../../cluster/node.yaml")
    let text = try String(contentsOf: file, encoding: .utf8)
    var defaults = NodeConfiguration()
    defaults.nodeIsGiven = true
    for saved in [text, text.replacing("\n", with: "\r\n")] { #expect(try load(saved) == defaults) }
    for (name, _) in NodeConfiguration.flagHelp { #expect(text.contains("\n\(name): "), "\(name) is not explained") }
  }

  @Test("An IPv6 address has brackets before a port, and may have them alone")
  func ipv6() throws {
    let configuration = try load("members: 1=[::1]:7433, 2=[fd00::2]:7434\nsql_host: '[::1]'\nrpc_host: '::1'")
    #expect(
      try configuration.memberAddresses() == [
        NodeID(1): Address(host: "::1", port: 7_433), NodeID(2): Address(host: "fd00::2", port: 7_434),
      ])
    #expect(configuration.sqlHost == "::1" && configuration.rpcHost == "::1")
  }

  @Test(
    "Others reach a node where it listens, where the members list it, or where it says",
    arguments: [
      ("rpc_port: 7000", false, "listed:1"), ("rpc_port: 7000", true, "127.0.0.1:7000"),
      ("rpc_host: 0.0.0.0", true, "listed:7433"), ("rpc_advertise: name", false, "name:7433"),
      ("rpc_advertise: name:9", true, "name:9"), ("rpc_advertise: 'fd00::2'", true, "[fd00::2]:7433"),
      ("rpc_advertise: '[fd00::2]'", true, "[fd00::2]:7433"), ("rpc_advertise: '[fd00::2]:9'", true, "[fd00::2]:9"),
    ])
  func advertised(text: String, hasJoined: Bool, expected: String) throws {
    var configuration = try load(text + "\nsql_advertise: outside:15433")
    configuration.hasJoined = hasJoined
    let addresses = configuration.advertisedAddresses(listedAs: Address(host: "listed", port: 1))
    #expect(
      ["\(addresses.rpc)", "\(addresses.sql)", "\(addresses.http)"] == [expected, "outside:15433", "127.0.0.1:8433"])
  }

  @Test(
    "A mistake is named",
    arguments: [
      ("zone: a\nlog_level: loud", "f, line 2: log_level is \"loud\""), ("zone: ~", "f, line 1: zone is empty"),
      ("zone: a\nzone: b", "zone is given twice"), ("zone: a\nregion:\u{a0}b", "f, line 2: a no-break space"),
      ("members:\n\t- 1=a:1", "indent with blanks"), ("members:\n  - {1: a}", "must be a value or a list of values"),
      ("join: [::1]:5433", "an IPv6 address needs quotes"), ("members: 1=[::1:7433", "each member is number=host:port"),
      ("rpc_advertise: 0.0.0.0", "at which others reach this node"), ("sql_advertise: a:b", "host:port is expected"),
      ("kv_sentinel_port: 26379", "and kv_port is not"), ("kv_sentinel_advertise: a:b", "kv_sentinel_advertise is"),
    ])
  func mistake(text: String, message: String) {
    let error = #expect(throws: ConfigurationError.self) { try load(text) }
    #expect(error?.description.contains(message) == true, "\(String(describing: error))")
  }

  @Test(
    "The lowest limit of a control group and the groups above it counts",
    arguments: [
      (
        "0::/a/b",
        [
          "a/b/memory.max": "max", "a/memory.max": "1000", "memory.max": "2000", "a/b/cpu.max": "max 100000",
          "a/cpu.max": "150000 100000", "a/cpu.stat": "usage_usec 7\nuser_usec 5",
        ]
      ),
      (
        "5:cpu,cpuacct:/not/mounted\n4:memory:/a",
        [
          "memory/a/memory.limit_in_bytes": "1000", "memory/memory.limit_in_bytes": "9223372036854771712",
          "cpu/cpu.cfs_quota_us": "150000", "cpu/cpu.cfs_period_us": "100000", "cpu/cpuacct.usage": "7000",
        ]
      ),
    ])
  func controlGroups(membership: String, files: [String: String]) throws {
    let root = FileManager.default.temporaryDirectory.appending(path: "apus-cgroup-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: root) }
    let group = ControlGroup(membership: membership, root: root.path)
    #expect(group.memoryBytesMax == nil && group.processorLimit == nil)
    for (name, text) in files {
      let file = root.appending(path: name)
      try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
      try Data((text + "\n").utf8).write(to: file)
    }
    #expect(group.memoryBytesMax == 1_000)
    #expect([1, 2, 16].map(group.coreCount(of:)) == [1, 2, 2])
    #expect(group.processorLimit?.cores == 1.5 && group.processorLimit?.usedNanoseconds == 7_000)
  }
}
